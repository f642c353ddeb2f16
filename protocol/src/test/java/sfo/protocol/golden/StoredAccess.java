package sfo.protocol.golden;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.Audience;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;

/** Samples of rights and audiences. */
final class StoredAccess {
    private StoredAccess() {}

    static Map<String, Object> samples() {
        return Map.of(
                "share.rights",
                new Share(
                        "sales",
                        Share.Protocol.SMB,
                        "tank",
                        "sales",
                        false,
                        false,
                        List.of(),
                        1,
                        Map.of(Rights.WRITE, "@sales,ann", Rights.READ, "auditor", Audience.OPTION, Audience.LOCAL)),
                "target.everyone",
                new IscsiTarget(
                        "vm",
                        IscsiTarget.iqn("files", "vm"),
                        1,
                        List.of(new Lun(1, "tank", "luns/vm-1", 16L << 20, "5f0c3b2a19d84e77")),
                        List.of(),
                        List.of(),
                        Optional.empty(),
                        true));
    }
}
