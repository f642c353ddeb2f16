package sfo.agent.monitor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;

/** Runs a program for each message, with the JSON on its standard input and the main fields in its environment. */
record LocalCommand(List<String> argv, Exec exec) implements Channel {
    @Override
    public String name() {
        return "command " + argv.get(0);
    }

    @Override
    public void send(Message message) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "SFO_ALERT_STATE=" + message.state(),
                "SFO_ALERT_KIND=" + message.kind(),
                "SFO_ALERT_SEVERITY=" + message.severity(),
                "SFO_ALERT_SUBJECT=" + message.subject(),
                "SFO_ALERT_TEXT=" + message.text().replace('\0', ' ')));
        command.addAll(argv);
        Exec.Output output;
        try {
            output = exec.run(Call.within(LIMIT), command, Json.text(message) + "\n");
        } catch (HostException e) {
            // Do not reuse the exception's message. It shows the arguments, which may contain secrets.
            throw new IOException("it could not be run to its end within " + LIMIT.toSeconds() + " s", e);
        }
        if (!output.ok()) {
            throw new IOException(("it exited with code " + output.exit() + ". "
                            + output.err().lines().findFirst().orElse(""))
                    .strip());
        }
    }
}
