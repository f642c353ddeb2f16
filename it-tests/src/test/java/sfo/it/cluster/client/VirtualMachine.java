package sfo.it.cluster.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;

/** A QEMU guest that writes numbered sectors to its VirtIO disk; see {@code guest.s}. It has no disk timeout. */
public final class VirtualMachine {
    public static final String QEMU = "qemu-system-x86_64";

    private static final String ASSEMBLE =
            "cd \"$0\"; as --32 -o guest.o guest.s; ld -m elf_i386 -Ttext 0x7c00 -e 0x7c00 --oformat binary -o boot guest.o";

    private final Path home;

    /**
     * Starts the guest, and waits for its first write.
     *
     * @param home a new directory that the hypervisor shares with this host
     * @param disk a file or a device on the hypervisor, which is overwritten
     */
    public VirtualMachine(Shell hypervisor, Path home, String disk) {
        this.home = home;
        Unchecked.run(() -> {
            try (InputStream source = VirtualMachine.class.getResourceAsStream("guest.s")) {
                Files.copy(source, Files.createDirectory(home).resolve("guest.s"));
            }
            Files.createFile(home.resolve("console"));
        });
        Shell.LOCAL.output("sh", "-ec", ASSEMBLE, home.toString());
        hypervisor.sh("""
                cd '%s'
                dd if=boot of=%s conv=notrunc,fsync status=none
                setsid -f %s -accel tcg,tb-size=8 -m 16 -nodefaults -display none -debugcon file:console \\
                    -drive file=%2$s,format=raw,if=virtio,cache=none,werror=report >log 2>&1 </dev/null
                """.formatted(home, disk, QEMU));
        awaitWrite();
    }

    private String console() {
        return Unchecked.get(() -> Files.readString(home.resolve("console")));
    }

    /** Waits for a write that began after this call. */
    public void awaitWrite() {
        int before = console().length();
        Wait.until(
                "the guest " + home.getFileName() + " writes",
                () -> console() + " " + Unchecked.get(() -> Files.readString(home.resolve("log"))),
                seen -> seen.indexOf(' ') > before + 1);
    }

    /** Asserts that the guest has had no error, and that the server's file has every acknowledged sector. */
    public void assertNothingLost(Shell server, String file) {
        String console = console();
        assertThat(console).as("the guest's results").matches("\\.+");
        String numbers = server.sh("dd if=%s skip=1 count=%d status=none | od -An -v -tu4 -w512 | awk '{ print $1 }'"
                .formatted(file, console.length()));
        assertThat(numbers.lines().map(Integer::valueOf))
                .containsExactlyElementsOf(
                        IntStream.rangeClosed(1, console.length()).boxed().toList());
    }
}
