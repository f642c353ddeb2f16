package sfo.ops.volume.drbd;

import java.time.Duration;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Mirror.OtherSide;
import sfo.ops.volume.PrimaryRole;
import sfo.ops.volume.drbd.commands.DrbdHold;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.commands.DrbdHost.Peer;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.facts.HoldMemory;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Demotion;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Linking;
import sfo.ops.volume.drbd.rules.Opening;
import sfo.ops.volume.drbd.rules.PrimaryRules;
import sfo.ops.volume.drbd.rules.Promotion;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.EngineMirror;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** The agent's requests about one volume's role and link. Each gathers the facts, and runs a rule. */
record DrbdOperations(
        DrbdFiles files,
        VolumeLock lock,
        RecordFile file,
        Drbdadm drbdadm,
        DrbdDisk local,
        DrbdObserver observer,
        Invitation invitation,
        HoldMemory holds,
        DrbdHold hold,
        DrbdTunnel tunnel,
        DrbdHost host,
        DrbdUpkeep upkeep)
        implements EngineMirror.Promoter {

    void applyUnder(Claim claim, Volume volume, Rule rule, Call call) throws HostException {
        lock.run(() -> {
            Claims.refuseStale(file.need(), claim);
            host.apply(volume, rule, call);
        });
    }

    @Override
    public Facts inspect(Volume volume, Call call) throws HostException {
        Optional<MirrorRecord> record = file.record();
        if (record.isEmpty()) {
            return Facts.NOTHING;
        }
        boolean serving = drbdadm.is(volume, DrbdStatus::isPrimary, call);
        return record.get().role() == Role.PRIMARY
                ? EngineMirror.Promoter.primary(record.get().claim(), serving)
                : Facts.of("role", "replica");
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        applyUnder(resource.claim(), resource.volume(), new Promotion(resource.claim(), resource.lossAccepted()), call);
    }

    @Override
    public void revert(Volume volume, Facts before, Call call) throws HostException {
        if (file.record().filter(record -> record.role() == Role.PRIMARY).isEmpty()) {
            return;
        }
        boolean served = before.get("served").equals("yes");
        boolean stays = before.get("role").equals("primary") && !served;
        if (stays) {
            host.applyKnown(volume, PrimaryRules.restoreClaim(Json.read(before.get("claim"), Claim.class)), call);
        }
        if (!stays || !before.get("serving").equals("yes")) {
            host.apply(volume, new Demotion(stays, served), call);
        }
    }

    void shutDown(Volume volume, Call call) throws HostException {
        lock.run(() -> {
            if (drbdadm.is(volume, DrbdStatus::isPrimary, call)) {
                upkeep.examine(call);
                host.apply(volume, PrimaryRules::shutDown, call);
            }
        });
    }

    /** Returns whether the caller should wait for the hung disk. */
    boolean cutOff(Volume volume, boolean hung, Call call) throws HostException {
        return lock.get(() -> {
            if (!drbdadm.is(volume, DrbdStatus::isPrimary, call)) {
                return false;
            }
            DrbdFacts facts = observer.facts(volume, Optional.empty(), call);
            Rule rule = PrimaryRules.cutOff(hung);
            host.apply(facts, rule, call);
            return hung && !rule.decide(facts).hasCommands();
        });
    }

    Target openTarget(Volume volume, Claim claim, boolean equal, String address, Call call) throws HostException {
        return lock.get(() -> {
            // Offer no key during a handover, which keeps the existing connection and its keys.
            Optional<String> key =
                    volume.hasTunnel() && !equal ? Optional.of(tunnel.publicKey(volume, call)) : Optional.empty();
            if (volume.managedDrbd().isPresent()) {
                file.need().refuseFormerDisk(files.self(), volume);
            }
            DrbdFacts facts = observer.facts(volume, Optional.of(claim), call);
            if (!facts.is(DrbdStatus::isPrimary)) {
                Claims.refuseStale(facts.record(), claim);
            }
            var primary = new Peer(claim.appliance(), Optional.of(claim), Optional.empty(), OtherSide.EQUAL);
            String session = host.apply(facts, new Opening(claim), primary, call)
                    .record()
                    .session();
            invitation.onInvited(claim);
            String export = String.join("/", file.group, volume.name(), claim.tag(), session);
            return new Target(volume.name(), address, volume.port(), export, key, local.nodeId(volume));
        });
    }

    void targetBegins(Volume volume, Claim claim, Target target, Call call) throws HostException {
        var primary = new Peer(claim.appliance(), Optional.empty(), Optional.of(target), OtherSide.EQUAL);
        lock.run(() -> host.apply(
                observer.facts(volume, Optional.empty(), call),
                linking(volume, claim, target, false)::accept,
                primary,
                call));
    }

    void connect(Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        lock.run(() -> {
            Claims.refuseStale(file.need(), claim);
            String member = volume.managedDrbd().isPresent() ? files.memberAt(volume, target.host()) : "";
            var replica = new Peer(member, Optional.empty(), Optional.of(target), other);
            host.apply(
                    observer.facts(volume, Optional.empty(), call),
                    linking(volume, claim, target, equal),
                    replica,
                    call);
        });
    }

    private Linking linking(Volume volume, Claim claim, Target target, boolean equal) throws HostException {
        return new Linking(
                claim,
                target,
                equal,
                !equal && target.nodeId().isPresent() && target.nodeId().equals(local.nodeId(volume)));
    }

    void disconnect(Volume volume, Call call) throws HostException {
        if (lock.get(() -> file.record().isPresent()
                && host.apply(volume, PrimaryRules.disconnect(holds.isArmed()), call)
                        .is(DrbdStatus::isPrimary))) {
            Poll.every(Duration.ofMillis(100))
                    .until(
                            call,
                            "waiting for the vote on the replica of volume " + volume.name(),
                            () -> lock.get(() -> forgetLink(volume, call)));
        }
    }

    /** Returns false while writes are held. */
    private boolean forgetLink(Volume volume, Call call) throws HostException {
        DrbdFacts facts = host.apply(volume, PrimaryRules.forgetLink(holds.isArmed()), call);
        if (holds.isArmed() && facts.is(DrbdStatus::frozen)) {
            return false;
        }
        upkeep.examine(call);
        return true;
    }

    void endLink(String link, Optional<PrimaryRole.WhilePaused> first, Call call) throws HostException {
        lock.run(() -> {
            Volume volume = file.need().volume();
            DrbdFacts facts = observer.facts(volume, Optional.empty(), call);
            if (!PrimaryRules.isWorking(facts, link)) {
                return;
            }
            host.apply(facts, PrimaryRules.PREPARE_TO_END, call);
            if (first.isEmpty()) {
                host.applyKnown(volume, PrimaryRules.END_LINK, call);
                return;
            }
            hold.whilePaused(volume, call, () -> {
                first.get().run();
                host.applyKnown(volume, PrimaryRules.END_LINK, call);
            });
        });
    }
}
