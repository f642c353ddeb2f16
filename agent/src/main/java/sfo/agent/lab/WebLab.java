package sfo.agent.lab;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;

/** A long-running lab whose dashboards can be opened in a browser. */
public interface WebLab extends Lab {
    int HTTP_PORT = 7802;

    /** Makes each agent serve HTTP on a loopback address. Call it before the appliances are powered on. */
    void enableHttp() throws IOException;

    /**
     * Connects to the HTTP port of an appliance's agent. Thread-safe.
     *
     * @throws IOException if the appliance has no power or its agent does not listen yet
     */
    Socket connectHttp(String appliance) throws IOException;

    /**
     * An NFS client, not yet started, that keeps one file open.
     *
     * @param pace the interval between two writes
     */
    Workload writer(Duration pace) throws IOException;
}
