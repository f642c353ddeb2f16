package sfo.ops.autoservice;

import static sfo.ops.Sandbox.call;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AutoServices;
import sfo.testing.Make;

/** Job definitions for tests, and the resource that enables them. */
public final class Services {
    static final String GROUP = "g1";
    public static final GroupDefinition DEFINITION = new GroupDefinition(
            GROUP,
            1,
            "a",
            List.of("a", "b"),
            List.of(),
            List.of(new Volume(
                    "tank",
                    128L << 20,
                    Volume.FileSystem.BTRFS,
                    Volume.Mode.SYNCHRONOUS,
                    Volume.LinkLoss.SOLO,
                    1,
                    Map.of())),
            List.of());

    private Services() {}

    public static AutoService of(Kind kind, String path, String to, boolean deletes, Selection selection) {
        Retention retention = kind == Kind.SNAP ? new Retention(3, 0) : Retention.NONE;
        return Make.autoService(
                kind.name().toLowerCase(Locale.ROOT),
                kind,
                "tank",
                "@daily",
                "UTC",
                retention,
                path,
                to,
                deletes,
                selection,
                true,
                Instant.EPOCH);
    }

    static AutoService of(Kind kind) {
        return of(kind, "", "", false, Selection.NONE);
    }

    static AutoServices letting(AutoService... services) {
        return new AutoServices(GROUP, List.of(services));
    }

    static AutoService let(Adapter<AutoServices> step, AutoService service) throws HostException {
        step.apply(letting(service), call());
        return service;
    }

    public static String sync(VolumeServices host, AutoService service) throws HostException {
        return host.syncRestorable(DEFINITION, service, call()).summary();
    }

    static void takeAway(Adapter<AutoServices> step) throws HostException {
        step.revert(letting(), Facts.NOTHING, call());
    }
}
