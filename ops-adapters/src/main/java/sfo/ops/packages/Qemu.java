package sfo.ops.packages;

import java.util.Set;
import java.util.function.Predicate;

/**
 * Debian's QEMU packages. Another package can provide the same commands and conflict with these, as Proxmox's
 * {@code pve-qemu-kvm} does.
 */
final class Qemu {
    private static final Set<String> PACKAGES = Set.of("qemu-system-common", "qemu-utils", "qemu-block-extra");
    private static final Set<String> COMMANDS = Set.of("qemu-storage-daemon", "qemu-img", "qemu-io");

    private Qemu() {}

    /** The QEMU packages that need not be installed, because another package already provides their commands. */
    static Set<String> providedOtherwise(Set<String> installed, Predicate<String> hasCommand) {
        return !installed.contains("qemu-system-common") && COMMANDS.stream().allMatch(hasCommand)
                ? PACKAGES
                : Set.of();
    }
}
