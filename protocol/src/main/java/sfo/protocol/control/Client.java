package sfo.protocol.control;

import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The {@code sfo} client for all commands that the agent runs. It sends the arguments, prints the output, relays
 * prompts and exits with the agent's exit code. The only option that it consumes is {@code --socket PATH}.
 *
 * <p>Ctrl-C detaches with exit code 130, and a running operation continues in the agent. The exit code is 6 if no agent
 * is running. To start quickly, the client depends only on the JDK and avoids lambdas and string concatenation on the
 * common path.
 */
public final class Client {
    public static final String DEFAULT_SOCKET = "/run/sfo/control.sock";

    private static final int MAX_FRAME = 1 << 20;
    /** How long to wait for the agent to acknowledge a request, which it normally does at once. */
    private static final int TAKEN_MILLIS = 10_000;

    /** How long to wait for an agent that systemd has just started. */
    private static final long START_NANOS = 20_000_000_000L;

    /** The directory in which systemd links each running unit. Tests replace this field and the next one. */
    Path units = Path.of("/run/systemd/units");

    String serviceSocket = DEFAULT_SOCKET;

    private final List<String> words = new ArrayList<>();
    private final InputStream in;
    private final OutputStream out;
    private final OutputStream err;
    private final ByteBuffer buffer = ByteBuffer.allocate(16 << 10);
    private String socket;
    private boolean json;
    private int liveLines;
    private volatile boolean taken;
    private volatile @Nullable String detach;

    Client(String[] args, String socket, InputStream in, OutputStream out, OutputStream err) {
        this.socket = socket;
        this.in = in;
        this.out = out;
        this.err = err;
        for (int i = 0; i < args.length; i++) {
            String word = args[i];
            if (word.equals("--")) {
                for (; i < args.length; i++) {
                    words.add(args[i]);
                }
            } else if (word.equals("--socket") && i + 1 < args.length) {
                this.socket = args[++i];
            } else if (word.startsWith("--socket=")) {
                this.socket = word.substring("--socket=".length());
            } else {
                json |= word.equals("--json");
                words.add(word);
            }
        }
        buffer.flip();
    }

    public static void main(String[] args) {
        String given = System.getenv("SFO_SOCKET");
        Client client = new Client(
                args,
                given == null || given.isEmpty() ? DEFAULT_SOCKET : given,
                new FileInputStream(FileDescriptor.in),
                new FileOutputStream(FileDescriptor.out),
                new FileOutputStream(FileDescriptor.err));
        Runtime.getRuntime().addShutdownHook(client.new Detached());
        int exit;
        try {
            exit = client.run();
        } catch (IOException e) {
            // Our output was closed, as in "sfo history | head". Exit as if by SIGPIPE.
            exit = 141;
        }
        Runtime.getRuntime().halt(exit);
    }

    /** A shutdown hook that runs only on Ctrl-C, because every other exit halts the JVM. */
    private final class Detached extends Thread {
        @Override
        public void run() {
            String text = detach;
            if (text != null) {
                try {
                    print(err, "\n" + text + "\n");
                } catch (IOException e) {
                    // Standard error is closed, so exit without the message.
                    Runtime.getRuntime().halt(130);
                }
            }
        }
    }

    /** @return the exit code */
    int run() throws IOException {
        try (SocketChannel channel = connect()) {
            try {
                send(channel, request());
            } catch (IOException e) {
                // An agent that refuses the request may already have closed the socket. Read its explanation.
                return converse(channel);
            }
            return converse(channel);
        } catch (NoAgent e) {
            complain(String.valueOf(e.getMessage()));
            return ExitCode.NO_AGENT.code();
        }
    }

    private Frame request() {
        String terminal = System.getProperty("sfo.terminal", "");
        Frame frame = new Frame()
                .with(Frame.ARGV, words)
                .with(Frame.CWD, System.getProperty("user.dir", "/"))
                .with(Frame.WIDTH, Integer.getInteger("sfo.width", 80))
                .with(Frame.ASK, terminal.contains("in"))
                .with(Frame.TERMINAL, terminal.contains("out"));
        String sudo = System.getenv("SUDO_USER");
        return sudo == null ? frame : frame.with(Frame.SUDO, sudo);
    }

    private SocketChannel connect() throws NoAgent {
        long deadline = System.nanoTime() + START_NANOS;
        while (true) {
            try {
                return SocketChannel.open(UnixDomainSocketAddress.of(Path.of(socket)));
            } catch (InvalidPathException | IOException e) {
                String why = String.valueOf(e.getMessage());
                if (why.contains("ermission denied")) {
                    throw new NoAgent("cannot open the agent's socket " + socket + " (" + why
                            + "). Run sfo as root or as the agent's user");
                }
                boolean service = socket.equals(serviceSocket) && Files.isDirectory(units);
                boolean starting = service && Files.isSymbolicLink(units.resolve("invocation:sfo-agent.service"));
                if (!starting || System.nanoTime() - deadline > 0) {
                    String remedy = starting
                            ? "Its service runs, but has not opened the socket. For the cause, run: journalctl -u sfo-agent"
                            : "To start the agent, run: "
                                    + (service ? "systemctl start sfo-agent" : "sfo agent --config FILE");
                    throw new NoAgent("cannot connect to the agent at " + socket + " (" + why + "). " + remedy
                            + ". If it uses another socket, pass --socket PATH or set SFO_SOCKET");
                }
                LockSupport.parkNanos(100_000_000);
            }
        }
    }

    /** Exits the client if the agent accepts the connection but never acknowledges the request. */
    private final class Patience extends Thread {
        Patience() {
            setDaemon(true);
        }

        @Override
        public void run() {
            try {
                sleep(TAKEN_MILLIS);
                if (!taken) {
                    complain("the agent at " + socket + " accepted the connection but did not respond within "
                            + TAKEN_MILLIS / 1000 + " s. The agent is hung or suspended. Killing and restarting it"
                            + " does not stop the group's servers");
                    Runtime.getRuntime().halt(ExitCode.NO_AGENT.code());
                }
            } catch (InterruptedException | IOException e) {
                Runtime.getRuntime().halt(ExitCode.NO_AGENT.code());
            }
        }
    }

    private int converse(SocketChannel channel) throws IOException {
        new Patience().start();
        while (true) {
            Frame frame = receive(channel);
            taken = true;
            if (frame == null) {
                detach = null;
                complain(
                        "the agent closed the connection before the command finished. An operation in progress continues"
                                + " or is rolled back when the agent restarts. To see the outcome, run: sfo history, then: sfo status");
                return ExitCode.NO_AGENT.code();
            }
            if (frame.has(Frame.EXIT)) {
                detach = null;
                return (int) frame.number(Frame.EXIT, ExitCode.NEEDS_ATTENTION.code());
            }
            show(channel, frame);
        }
    }

    private void show(SocketChannel channel, Frame frame) throws IOException {
        if (frame.has(Frame.LIVE)) {
            live(frame.text(Frame.LIVE, ""));
            return;
        }
        liveLines = 0;
        if (frame.has(Frame.OUT)) {
            print(out, frame.text(Frame.OUT, ""));
        }
        if (frame.has(Frame.ERR)) {
            print(err, frame.text(Frame.ERR, ""));
        }
        if (frame.has(Frame.DETACH)) {
            detach = frame.text(Frame.DETACH, "");
        }
        if (frame.has(Frame.ASK)) {
            print(err, frame.text(Frame.ASK, ""));
            String answer = frame.flag(Frame.SECRET) ? secret() : line();
            send(channel, answer == null ? new Frame().with(Frame.END, true) : new Frame().with(Frame.ANSWER, answer));
        }
    }

    private void live(String block) throws IOException {
        StringBuilder text = new StringBuilder();
        if (liveLines > 0) {
            text.append("\u001b[").append(liveLines).append('A');
        }
        text.append("\r\u001b[J").append(block);
        liveLines = 0;
        for (int i = 0; i < block.length(); i++) {
            liveLines += block.charAt(i) == '\n' ? 1 : 0;
        }
        print(out, text.toString());
    }

    /**
     * Reads an answer without echoing it, if possible. Java can switch off the echo only if both standard input and
     * standard output are terminals.
     */
    private @Nullable String secret() throws IOException {
        java.io.Console console = System.getProperty("sfo.terminal", "").startsWith("in,out") ? System.console() : null;
        if (console == null) {
            return line();
        }
        char[] typed = console.readPassword();
        return typed == null ? null : new String(typed);
    }

    private @Nullable String line() throws IOException {
        byte[] typed = new byte[4096];
        int length = 0;
        while (true) {
            int c = in.read();
            if (c < 0 && length == 0) {
                return null;
            }
            if (c < 0 || c == '\n') {
                return new String(typed, 0, length, StandardCharsets.UTF_8);
            }
            if (length < typed.length) {
                typed[length++] = (byte) c;
            }
        }
    }

    private void complain(String text) throws IOException {
        if (json) {
            print(out, new Frame().with("exit", "NO_AGENT").with("text", text).line() + "\n");
        } else {
            print(err, "sfo: " + text + "\n");
        }
    }

    private static void print(OutputStream stream, String text) throws IOException {
        stream.write(text.getBytes(StandardCharsets.UTF_8));
        stream.flush();
    }

    private static void send(SocketChannel channel, Frame frame) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(frame.line().concat("\n").getBytes(StandardCharsets.UTF_8));
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    /** The next frame; null if the agent is gone. */
    private @Nullable Frame receive(SocketChannel channel) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream(256);
        while (true) {
            if (!buffer.hasRemaining()) {
                buffer.clear();
                int read = read(channel);
                buffer.flip();
                if (read < 0) {
                    return null;
                }
                continue;
            }
            byte b = buffer.get();
            if (b == '\n') {
                return Frame.read(line.toString(StandardCharsets.UTF_8));
            }
            if (line.size() == MAX_FRAME) {
                throw new IOException("the agent at " + socket + " sent a line of more than " + MAX_FRAME + " bytes");
            }
            line.write(b);
        }
    }

    private int read(SocketChannel channel) {
        try {
            return channel.read(buffer);
        } catch (IOException e) {
            // Treat a connection reset as the end of the stream.
            return -1;
        }
    }

    private static final class NoAgent extends IOException {
        private static final long serialVersionUID = 1L;

        NoAgent(String text) {
            super(text);
        }
    }
}
