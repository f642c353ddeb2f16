package sfo.it.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;

/** A simulated IPMI management controller (OpenIPMI). A power-off request cuts the test appliance's power. */
public final class Controller implements AutoCloseable {
    public static final String ADDRESS = "127.0.0.9";
    public static final int PORT = 9623;
    public static final String PASSWORD = "hunter-two";

    private final Process simulator;
    private final Thread powerSwitch;
    private final Path requests;

    /**
     * @param peer the appliance that uses the controller, which listens on that appliance's loopback at
     *     {@value #ADDRESS}
     */
    public Controller(Node appliance, Node peer, Path directory) throws IOException {
        Path power = Files.writeString(Files.createDirectories(directory).resolve("power"), "power:1\n");
        requests = directory.resolve("requests");
        Path control = Files.writeString(directory.resolve("control"), """
                #!/bin/sh
                case "$*" in
                *"get power"*) cat %s ;;
                *"set power 0"*) echo off >%s ;;
                esac
                """.formatted(power, requests));
        Shell.LOCAL.sh("mkfifo " + requests + "; chmod 700 " + control);
        Files.writeString(directory.resolve("lan.conf"), """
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
                """.formatted(appliance, ADDRESS, PORT, control, PASSWORD));
        Files.writeString(directory.resolve("commands"), """
                mc_setbmc 0x20
                mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
                mc_enable 0x20
                """);
        String start = "cd " + directory + "; exec ipmi_sim -n -c lan.conf -f commands -s $PWD >log 2>&1";
        simulator = new ProcessBuilder(peer.command(List.of("sh", "-ec", start))).start();
        powerSwitch = new Thread(() -> Unchecked.run(() -> cutPowerOnRequest(appliance, power)), "power switch");
        powerSwitch.setDaemon(true);
        powerSwitch.start();
    }

    private void cutPowerOnRequest(Node appliance, Path power) throws IOException {
        // Reading the pipe blocks until there is a request.
        if (Files.readString(requests).equals("off\n")) {
            appliance.cutPower();
            Files.writeString(power, "power:0\n");
        }
    }

    @Override
    public void close() throws IOException {
        simulator.descendants().forEach(ProcessHandle::destroyForcibly);
        if (powerSwitch.isAlive()) {
            Files.writeString(requests, "end\n");
        }
    }
}
