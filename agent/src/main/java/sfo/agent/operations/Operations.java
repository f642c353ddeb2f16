package sfo.agent.operations;

import sfo.config.load.Settings;

/**
 * The agent's operations for user interfaces, grouped by subject. No operation blocks. For an unknown group or volume,
 * the answer has exit code 2 and lists the existing names. A returned stage should fail only for invalid input; any
 * other exception is a bug.
 *
 * @param settings the settings in effect. They contain secrets, such as webhook URLs, so never show them whole
 */
public record Operations(
        ApplianceOperations appliance,
        GroupOperations groups,
        FailoverOperations failovers,
        MoveOperations moves,
        VolumeOperations volumes,
        GrowthOperations growth,
        SnapshotOperations snapshots,
        PackageOperations packages,
        PeerOperations peers,
        TokenOperations tokens,
        CertificateOperations certificates,
        ShareOperations shares,
        UserOperations users,
        TargetOperations targets,
        ServiceOperations services,
        UnitOperations units,
        DrillOperations drills,
        BackupOperations backups,
        SiteRestoreOperations siteRestores,
        MonitoringOperations monitoring,
        ReportOperations reports,
        AlertOperations alerts,
        SharedSettingsOperations sharedSettings,
        Settings settings) {}
