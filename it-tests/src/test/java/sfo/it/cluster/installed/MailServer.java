package sfo.it.cluster.installed;

import sfo.it.cluster.Cluster;

/** A stand-in on the gateway for the manual's {@code smtp.example.com}. */
public final class MailServer {
    private static final String RECEIVE = """
            printf '220 ready\\r\\n'
            while read -r line; do
                case $line in
                DATA*) printf '354 go on\\r\\n'; sed -u '/^\\.\\r$/q' >>"$0.received" ;;
                QUIT*) printf '221 bye\\r\\n'; exit ;;
                esac
                printf '250 ok\\r\\n'
            done
            """;

    private final RecordingServer server;

    public MailServer(Cluster cluster) {
        server = new RecordingServer(cluster, 25, RECEIVE);
    }

    /** The headers and bodies of all mails so far. */
    public String mails() {
        return server.received();
    }
}
