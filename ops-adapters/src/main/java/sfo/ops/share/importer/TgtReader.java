package sfo.ops.share.importer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import sfo.protocol.control.TargetImport;
import sfo.protocol.model.Invalid;

/** Reads targets as tgt-admin sets them up from {@code targets.conf}. */
record TgtReader(Path file, TargetImporter importer) {
    private static final List<String> STORES = List.of("backing-store", "direct-store");

    /** Settings that are imported, or make no difference to an initiator. */
    private static final Set<String> HANDLED = Set.of(
            "backing-store",
            "direct-store",
            "lun",
            "scsi_sn",
            "incominguser",
            "initiator-address",
            "initiator-name",
            "allow-in-use",
            "controller_tid");

    /**
     * The required values of settings. With any other value, initiators would see different data or gain write access.
     */
    private static final Map<String, Set<String>> REQUIRED = Map.of(
            "driver", Set.of("iscsi"),
            "device-type", Set.of("disk"),
            "bs-type", Set.of("rdwr", "aio", "mmap"),
            "block-size", Set.of("512"),
            "online", Set.of("1"),
            "readonly", Set.of("0"));

    void read(TgtBlock top) {
        top.unread.forEach(include ->
                importer.skip(file, "include " + include, "no such file here; add a copy of each file to the command"));
        for (TgtBlock block : top.blocks()) {
            if (block.kind.equals("target")) {
                importer.add(file, block.name, () -> target(block, top.values("default-driver")));
            } else {
                importer.skip(file, "<" + block.kind + ">", "expected a target block");
            }
        }
    }

    private TargetImport.Found target(TgtBlock target, List<String> defaultDriver) {
        Set<String> lost = new TreeSet<>();
        if (target.values("driver").isEmpty()) {
            defaultDriver.forEach(driver -> check("driver", driver, lost));
        }
        for (TgtBlock block :
                Stream.concat(Stream.of(target), target.blocks().stream()).toList()) {
            if (!block.unread.isEmpty()) {
                throw new Invalid(
                        "include", block.unread.get(0), "an existing file, because it may restrict this target");
            }
            block.settings.forEach((key, values) -> values.forEach(value -> check(key, value, lost)));
        }
        List<String> names = target.values("initiator-name");
        List<String> addresses = target.values("initiator-address");
        if (!names.isEmpty() && !addresses.isEmpty()) {
            throw TargetImporter.unsupported(
                    "initiator-name",
                    names.get(0),
                    "it restricts access by name or by address, not both; remove one list from a copy of the file");
        }
        List<String> logins = target.values("incominguser");
        logins.stream()
                .skip(1)
                .forEach(login -> lost.add("CHAP user " + login.split("\\s", -1)[0] + " (a target has one user)"));
        return new TargetImport.Found(
                file.toString(),
                target.name,
                luns(target),
                names.contains("ALL") ? List.of() : names,
                addresses.contains("ALL") ? List.of() : addresses,
                logins.stream()
                        .findFirst()
                        .map(login -> (login + " ").split("\\s+", 2))
                        .map(parts -> importer.login(parts[0], parts[1].strip())),
                List.copyOf(lost));
    }

    private static void check(String key, String value, Set<String> lost) {
        Set<String> allowed = REQUIRED.get(key);
        if ((allowed != null && !allowed.contains(value))
                || (key.equals("params") && value.matches(".*\\b(readonly=1|online=0|swp=1).*"))) {
            throw TargetImporter.unsupported(
                    key, value, "it serves only writable disks with blocks of 512 bytes, from plain files");
        }
        if (allowed == null && !HANDLED.contains(key)) {
            // Report only the key, because the value of an unknown key could be a secret.
            lost.add(key.equals("outgoinguser") ? "outgoinguser (mutual CHAP)" : key);
        }
    }

    /**
     * The target's LUNs, numbered as by tgt-admin: it sorts the stores by path, and gives each the lowest free number.
     */
    private static List<TargetImport.FoundLun> luns(TgtBlock target) {
        Set<Integer> used = target.blocks().stream()
                .flatMap(store -> store.values("lun").stream())
                .map(TgtReader::number)
                .collect(Collectors.toCollection(HashSet::new));
        List<TargetImport.FoundLun> luns = new ArrayList<>();
        for (String kind : STORES) {
            Map<String, TgtBlock> stores = new TreeMap<>();
            target.values(kind).forEach(path -> stores.put(path, target));
            target.blocks().stream()
                    .filter(store -> store.kind.equals(kind))
                    .forEach(store -> stores.put(store.name, store));
            stores.forEach((path, store) -> {
                int number = setting("lun", store, target)
                        .map(TgtReader::number)
                        .orElseGet(() -> IntStream.iterate(1, next -> next + 1)
                                .filter(used::add)
                                .findFirst()
                                .orElseThrow());
                luns.add(new TargetImport.FoundLun(number, path, setting("scsi_sn", store, target), Optional.empty()));
            });
        }
        return luns;
    }

    private static Optional<String> setting(String key, TgtBlock store, TgtBlock target) {
        return Stream.concat(store.values(key).stream(), target.values(key).stream())
                .findFirst();
    }

    private static int number(String text) {
        if (!text.matches("\\d{1,5}")) {
            throw new Invalid("lun", text, "a number");
        }
        return Integer.parseInt(text);
    }
}
