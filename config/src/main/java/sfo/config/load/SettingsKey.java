package sfo.config.load;

/**
 * The catalogue of the keys that {@link SettingsFile} reads, from which the manual's settings page is generated. Defaults
 * and descriptions are Markdown, with links relative to that page. {@code SettingsKeyTest} compares it with the loader.
 */
public enum SettingsKey {
    APPLIANCE(
            Area.APPLIANCE,
            "appliance",
            "Required",
            "The name, such as `NAS01` or `nas1.example.com`; see [Appliance names](#appliance-names). Must match the certificate"),
    DATA(
            Area.APPLIANCE,
            "data",
            "`/var/lib/sfo`",
            "Directory for the journal, config backups and default backing files"),
    RUN(Area.APPLIANCE, "run", "`/run/sfo`", "Directory for sockets and PID files. Must differ from `data`"),
    SOCKET(Area.APPLIANCE, "socket", "`control.sock` in `run`", "The control socket; a path of at most 100 bytes"),
    ENDPOINT_HOST(Area.APPLIANCE, "endpoint.host", "Required", "The address at which other agents reach this one"),
    ENDPOINT_PORT(Area.APPLIANCE, "endpoint.port", "Required", "The port for cluster messages"),
    ENDPOINT_HELLO_PORT(
            Area.APPLIANCE, "endpoint.hello-port", "Required", "The port for discovery and liveness probes"),
    TLS_KEY(Area.APPLIANCE, "tls.key", "Required", "The RSA private key, as PKCS#8 PEM. Must not be world-readable"),
    TLS_CERTIFICATE(Area.APPLIANCE, "tls.certificate", "Required", "This appliance's certificate"),
    TLS_AUTHORITY(Area.APPLIANCE, "tls.authority", "Required", "The CA certificate"),
    WITNESSES(
            Area.APPLIANCE,
            "witnesses",
            "Empty",
            "Ping targets: other hosts that always answer ping or ARP. List at least one per network. They do not vote"),
    WITNESS(
            Area.APPLIANCE,
            "witness",
            "`false`",
            "Makes this agent a [voting witness](../operate/fencing.md#witness) that serves nothing"),
    ALLOWED_UNITS(
            Area.APPLIANCE,
            "allowed-units",
            "Empty",
            "The [systemd services](../shares/services.md) that a group may start on this appliance"),
    ADAPTERS_EMBEDDED(
            Area.APPLIANCE,
            "adapters.embedded",
            "Unset",
            "Simulate all resources with files in this directory. Needs no root"),
    JOIN_PEERS_FILE(
            Area.APPLIANCE,
            "join.peers-file",
            "Unset",
            "The file in which the agent records [appliances that join](#appliances-that-join). If unset, it accepts none"),
    JOIN_AUTHORITY_KEY(
            Area.APPLIANCE,
            "join.authority-key",
            "Unset",
            "The CA's private key. Only an appliance that has it issues join tokens and renews certificates"),
    JOIN_PORT(Area.APPLIANCE, "join.port", "`7803`", "The port on which that appliance listens while a token is valid"),
    PEERS_APPLIANCE(Area.PEERS, "peers.appliance", "Required", "The peer's name"),
    PEERS_HOST(Area.PEERS, "peers.host", "Required", "The peer's `endpoint.host`"),
    PEERS_PORT(Area.PEERS, "peers.port", "Required", "The peer's `endpoint.port`"),
    PEERS_HELLO_PORT(Area.PEERS, "peers.hello-port", "Required", "The peer's `endpoint.hello-port`"),
    PEERS_MIRROR_ADDRESS(
            Area.PEERS, "peers.mirror-address", "The peer's `host`", "The peer's address on the storage network"),
    PEERS_WITNESS(Area.PEERS, "peers.witness", "`false`", "Whether the peer only votes"),
    PEERS_FENCE_AGENT(
            Area.PEERS,
            "peers.fence.agent",
            "Required in a `fence` block",
            "The [fence program](../operate/fencing.md#fence-devices) that powers the peer off"),
    PEERS_FENCE_OPTIONS(
            Area.PEERS, "peers.fence.options", "Empty", "The program's options. Secrets and `action` are rejected"),
    PEERS_FENCE_SECRETS(
            Area.PEERS,
            "peers.fence.secrets",
            "Unset",
            "A file with mode 0600 and one secret `name=value` option per line"),
    PEERS_FENCE_LIMIT(Area.PEERS, "peers.fence.limit", "`60s`", "The timeout for one call of the program"),
    MIRROR_ADDRESS(
            Area.REPLICATION,
            "mirror-address",
            "Same as `endpoint.host`",
            "This appliance's address on the storage network"),
    RESYNC_LIMIT(
            Area.REPLICATION,
            "resync-limit",
            "Unlimited",
            "Resync bytes per second per volume, at least `1M`. Does not limit client writes or checksum reads. Also applies to `--engine drbd`; a DRBD resource that you configured has its own `c-max-rate`"),
    DEFAULT_ENGINE(
            Area.REPLICATION,
            "default-engine",
            "`builtin`",
            "`builtin` or `drbd`: the [engine](../storage/storage.md#the-default-engine) of a new volume on block devices"),
    ENCRYPT_DRBD(
            Area.REPLICATION,
            "encrypt-drbd",
            "`true`",
            "A new DRBD volume is [encrypted](../storage/drbd.md#encryption) unless this is `false` on every member"),
    KERNEL_NBD(
            Area.REPLICATION,
            "kernel-nbd",
            "`true`",
            "Use the kernel's NBD client where available; `false` forces FUSE. A served volume is unaffected until it is released"),
    SNAPSHOT_EVERY(
            Area.REPLICATION,
            "snapshot-every",
            "`30s`",
            "The snapshot replication interval. Use the same value on all members"),
    BACKUPS_EVERY(
            Area.REPLICATION,
            "backups.every",
            "`5m`",
            "The config backup interval. A backup is also sent on every change"),
    BACKUPS_KEEP(Area.REPLICATION, "backups.keep", "`20`", "Backups retained per appliance, 2 to 10,000"),
    BACKUPS_VERIFY_EVERY(
            Area.REPLICATION, "backups.verify-every", "`1h`", "The interval at which stored backups are verified"),
    HTTP_LISTEN(
            Area.MONITORING,
            "http.listen",
            "Unset",
            "The address and port of the [HTTP server](../operate/monitoring.md#http), such as `\"127.0.0.1:7802\"`"),
    HTTP_NAMES(
            Area.MONITORING,
            "http.names",
            "Empty",
            "Host names that clients use in URLs. IP addresses and `localhost` are always accepted"),
    HTTP_TOKEN_FILE(
            Area.MONITORING,
            "http.token-file",
            "Unset",
            "A file with mode 0600 that holds the token. Required beyond loopback"),
    HTTP_CERTIFICATE(
            Area.MONITORING,
            "http.certificate",
            "Unset",
            "The server's PEM certificate and chain. Required beyond loopback"),
    HTTP_KEY(Area.MONITORING, "http.key", "Unset", "The certificate's key, as PKCS#8 PEM"),
    ALERTS_WEBHOOKS(
            Area.MONITORING,
            "alerts.webhooks",
            "Empty",
            "URLs that receive each [alert](../operate/monitoring.md#alerts) as JSON, or in the [format](../operate/monitoring.md#delivery) that a prefix names"),
    ALERTS_COMMAND(
            Area.MONITORING,
            "alerts.command",
            "Empty",
            "A program's absolute path and its arguments. It is run for each alert"),
    ALERTS_VOLUME_FULL_PERCENT(
            Area.MONITORING,
            "alerts.volume-full-percent",
            "`90`",
            "The usage at which a volume is reported as nearly full"),
    ALERTS_MAIL_TO(Area.MONITORING, "alerts.mail.to", "Empty", "The recipients. Mail is sent only if there is one"),
    ALERTS_MAIL_FROM(Area.MONITORING, "alerts.mail.from", "The first recipient", "The sender"),
    ALERTS_MAIL_SERVER(Area.MONITORING, "alerts.mail.server", "`localhost`", "The SMTP server"),
    ALERTS_MAIL_PORT(Area.MONITORING, "alerts.mail.port", "`25`", "Its port"),
    ALERTS_MAIL_SECURITY(
            Area.MONITORING,
            "alerts.mail.security",
            "`none`",
            "`none`, `starttls` or `tls`. The server's certificate is verified"),
    ALERTS_MAIL_USER(Area.MONITORING, "alerts.mail.user", "Unset", "The user name, if the server requires a login"),
    ALERTS_MAIL_PASSWORD_FILE(
            Area.MONITORING, "alerts.mail.password-file", "Unset", "A file with mode 0600 that holds the password");

    /** A section of the manual's page. */
    public enum Area {
        APPLIANCE("This appliance"),
        PEERS("Peers"),
        REPLICATION("Replication and backups"),
        MONITORING("HTTP and alerts");

        private final String title;

        Area(String title) {
            this.title = title;
        }

        public String title() {
            return title;
        }
    }

    private final Area area;
    private final String key;
    private final String defaultValue;
    private final String description;

    SettingsKey(Area area, String key, String defaultValue, String description) {
        this.area = area;
        this.key = key;
        this.defaultValue = defaultValue;
        this.description = description;
    }

    public Area area() {
        return area;
    }

    /** The path below {@code sfo}. A path that starts with {@code peers.} applies to each entry of that list. */
    public String key() {
        return key;
    }

    /** A literal value in backquotes, or a phrase. The phrase starts with "Required" if the key has no default. */
    public String defaultValue() {
        return defaultValue;
    }

    public String description() {
        return description;
    }
}
