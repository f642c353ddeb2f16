package sfo.agent.operations;

/**
 * What a user interface can ask of the agent, by noun. No operation blocks. An unknown group or volume is an answer with exit
 * code 2 that lists the existing ones. A stage that fails with anything but invalid input is a defect.
 */
public interface Operations {
    ApplianceOperations appliance();

    GroupOperations groups();

    FailoverOperations failovers();

    MoveOperations moves();

    VolumeOperations volumes();

    GrowthOperations growth();

    PackageOperations packages();

    PeerOperations peers();

    TokenOperations tokens();

    CertificateOperations certificates();

    ShareOperations shares();

    TargetOperations targets();

    ServiceOperations services();

    BackupOperations backups();

    MonitoringOperations monitoring();

    AlertOperations alerts();
}
