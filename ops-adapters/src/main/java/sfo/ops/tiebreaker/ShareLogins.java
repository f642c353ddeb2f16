package sfo.ops.tiebreaker;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.SecretFile;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.TiebreakerRequest.Login;

/** Reads and stores the credentials of tie-breakers, in the format of mount.cifs and smbclient. No error quotes them. */
public record ShareLogins(Path directory) {
    private static final Pattern LINE =
            Pattern.compile("(?is)\\s*(user(?:name)?|pass(?:word)?|dom(?:ain)?|workgroup)\\s*=(.*)");
    private static final String EXPECTED =
            "expected the lines username=NAME and password=SECRET, and optionally domain=NAME";

    public static Login read(Path file) throws HostException {
        Map<Character, String> values = new HashMap<>();
        List<String> lines = SecretFile.lines(file);
        for (int number = 0; number < lines.size(); number++) {
            String line = lines.get(number);
            Matcher entry = LINE.matcher(line);
            boolean valid = entry.matches()
                    ? values.put(
                                    entry.group(1)
                                            .toLowerCase(Locale.ROOT)
                                            .replace("workgroup", "domain")
                                            .charAt(0),
                                    entry.group(2).strip())
                            == null
                    : line.isBlank() || line.strip().startsWith("#");
            if (!valid) {
                throw new HostException(file + ", line " + (number + 1) + ": " + EXPECTED + ", each once");
            }
        }
        String user = values.getOrDefault('u', "");
        String password = values.getOrDefault('p', "");
        if (user.isEmpty() || password.isEmpty()) {
            throw new HostException(file + ": " + EXPECTED);
        }
        int separator = user.indexOf('\\');
        return new Login(
                user.substring(separator + 1),
                separator < 0 ? values.getOrDefault('d', "") : user.substring(0, separator),
                password);
    }

    public Optional<Login> find(Tiebreaker share) throws HostException {
        Path file = directory.resolve(share.id());
        return Files.exists(file) ? Optional.of(read(file)) : Optional.empty();
    }

    public void store(Tiebreaker share, Login login) throws HostException {
        Io.TYPED.run("cannot store the credentials in " + directory, () -> {
            Files.createDirectories(directory);
            SecretFile.write(
                    directory.resolve(share.id()),
                    "username=" + login.user() + "\ndomain=" + login.domain() + "\npassword=" + login.password()
                            + "\n");
        });
    }

    public void forget(Tiebreaker share) throws HostException {
        Io.TYPED.run("cannot remove the credentials from " + directory, () -> {
            if (Files.isDirectory(directory)) {
                Durable.delete(directory.resolve(share.id()));
            }
        });
    }
}
