package sfo.it.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import sfo.agent.lab.NamespaceLab;

/**
 * The management controller of an appliance of a lab: OpenIPMI's simulator, which really cuts that one's power. Another
 * appliance reaches it on its own loopback, at {@value #ADDRESS}.
 */
public final class Controller implements AutoCloseable {
    public static final String ADDRESS = "127.0.0.9";
    public static final int PORT = 9623;
    public static final String PASSWORD = "hunter-two";

    private final Process simulator;
    private final Thread hand;
    private final Path wish;

    private Controller(Process simulator, Thread hand, Path wish) {
        this.simulator = simulator;
        this.hand = hand;
        this.wish = wish;
    }

    /** @param from who may switch it */
    public static Controller of(String appliance, String from, NamespaceLab lab) throws IOException {
        Path folder = Files.createDirectories(lab.folder().resolve("controller"));
        Path power = Files.writeString(folder.resolve("power"), "power:1\n");
        Path wish = folder.resolve("wish");
        new ProcessBuilder("mkfifo", wish.toString()).start().onExit().join();
        Path switches = Files.writeString(folder.resolve("switch"), """
                #!/bin/sh
                case "$*" in
                  *"get power"*) cat %s ;;
                  *"set power 0"*) echo off >%s ;;
                esac
                """.formatted(power, wish));
        Files.setPosixFilePermissions(switches, PosixFilePermissions.fromString("rwx------"));
        Path settings = Files.writeString(
                folder.resolve("lan.conf"), """
                name "%s"
                set_working_mc 0x20
                startlan 1
                  addr %s %d
                  priv_limit admin
                  allowed_auths_admin md5
                  guid a123456789abcdefa123456789abcdef
                endlan
                chassis_control "%s"
                user 2 true "sfo" "%s" admin 10 md5
                """.formatted(appliance, ADDRESS, PORT, switches, PASSWORD));
        Path commands = Files.writeString(folder.resolve("commands"), """
                mc_setbmc 0x20
                mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
                mc_enable 0x20
                """);
        // the network of that appliance alone: whoever cuts another one's power has to be outside of both
        String pid = lab.socket(from).getName(1).toString();
        Process simulator = new ProcessBuilder(List.of(
                        "nsenter",
                        "-t",
                        pid,
                        "-n",
                        "ipmi_sim",
                        "-n",
                        "-c",
                        settings.toString(),
                        "-f",
                        commands.toString(),
                        "-s",
                        folder.toString()))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        Thread hand = new Thread(() -> obey(appliance, lab, wish, power), "controller of " + appliance);
        hand.setDaemon(true);
        hand.start();
        return new Controller(simulator, hand, wish);
    }

    private static void obey(String appliance, NamespaceLab lab, Path wish, Path power) {
        try {
            // a pipe: there is nothing to read before it is wished
            if (Files.readString(wish).equals("off\n")) {
                lab.cutPower(appliance);
                Files.writeString(power, "power:0\n");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        simulator.destroyForcibly();
        if (hand.isAlive()) {
            Files.writeString(wish, "end\n");
        }
    }
}
