package sfo.ops.share;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/**
 * Looks up Unix users and groups in the host's name services (files or a directory service), as the file servers do.
 */
public record Accounts(Exec exec) {
    private static final Map<String, String> DATABASES = Map.of("user", "passwd", "group", "group");

    /** See {@link sfo.ops.api.Host#accounts}; one process for all users, and one for all groups. */
    public Map<String, Long> numbers(Set<String> names, Call call) throws HostException {
        Map<String, Long> found = new TreeMap<>();
        for (Map.Entry<String, String> kind : DATABASES.entrySet()) {
            String prefix = kind.getKey() + " ";
            List<String> argv = new ArrayList<>(List.of("getent", "--", kind.getValue()));
            names.stream()
                    .filter(name -> name.startsWith(prefix))
                    .forEach(name -> argv.add(name.substring(prefix.length())));
            if (argv.size() == 3) {
                continue;
            }
            Exec.Output answer = exec.run(call, argv, "");
            // Exit code 2 means that some accounts do not exist.
            if (answer.exit() != 0 && answer.exit() != 2) {
                throw new HostException(
                        "getent " + kind.getValue() + ": " + answer.err().strip());
            }
            for (String line : answer.out().lines().toList()) {
                String[] fields = line.split(":", -1);
                String name = prefix + fields[0];
                if (fields.length > 2 && fields[2].matches("\\d{1,10}") && names.contains(name)) {
                    found.put(name, Long.parseLong(fields[2]));
                }
            }
        }
        return found;
    }
}
