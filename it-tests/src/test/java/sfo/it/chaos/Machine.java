package sfo.it.chaos;

import java.io.IOException;
import sfo.ops.api.HostException;

/** An appliance's hardware and operating system. */
interface Machine {
    /** Runs a shell script, every command of which must succeed. */
    void sh(String script) throws IOException;

    /** The device for the volume. */
    String disk();

    /** Starts everything but the agent. */
    void boot() throws IOException, HostException;

    boolean hasPower();

    void cutPower() throws IOException;

    void freeze() throws IOException;

    /** Also connects the cables. */
    void thaw() throws IOException;

    /** Does nothing if the agent runs. */
    void startAgent() throws IOException;

    void killAgent() throws IOException;

    /** @param seconds the offset from the real time */
    void setClock(int seconds) throws IOException;

    void breakDisk(Fault fault) throws IOException;

    void repairDisk() throws IOException, HostException;

    /** Exit code 1 of pkill means that no process matched. */
    default void signal(String arguments) throws IOException {
        sh("pkill " + arguments + " || [ $? = 1 ]");
    }

    /** Runs a script without waiting for it, because it blocks while the volume does. */
    default void start(String script) throws IOException {
        sh("setsid sh -c '(" + script.replace("'", "'\\''") + ") &' </dev/null >/dev/null 2>&1");
    }
}
