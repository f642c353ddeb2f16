package sfo.ops;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.targetOwner;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.exec.Exec;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.Executor;
import sfo.ops.volume.engine.VolumeFacts;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MarkerFile;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;

/** The dependency rules of the adapters. */
@AnalyzeClasses(packages = "sfo.ops", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
    private static final String ENGINES = "sfo.ops.volume.(drbd|qemu)..";
    private static final String DRBD = "sfo.ops.volume.drbd";
    private static final String STORAGE_RULES = "sfo.ops.volume.*.rules";

    @ArchTest
    static final ArchRule adaptersKnowWhatTravelsAndTheSettings = noClasses()
            .should()
            .dependOnClassesThat(resideInAPackage("sfo..")
                    .and(not(resideInAnyPackage("sfo.ops..", "sfo.protocol..", "sfo.config.."))));

    @ArchTest
    static final ArchRule theInterfaceKnowsNoImplementation = classes()
            .that()
            .resideInAPackage("sfo.ops.api")
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage("sfo.ops.api", "sfo.protocol..", "java..", "org.jspecify..")
                    // Exception: a host exposes its mirrors, but the Mirror interface is in the volume package.
                    .or(belongToAnyOf(sfo.ops.volume.Mirror.class)));

    @ArchTest
    static final ArchRule volumesKnowNeitherJobsNorRestores = noClasses()
            .that()
            .resideInAPackage("sfo.ops.volume..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("sfo.ops.autoservice..", "sfo.ops.offsite..", "sfo.ops.snapshot..");

    @ArchTest
    static final ArchRule embeddedHostsTouchNothingReal = noClasses()
            .that()
            .resideInAPackage("sfo.ops.embedded")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "sfo.ops.network..",
                    "sfo.ops.share..",
                    "sfo.ops.server..",
                    "sfo.ops.iscsi..",
                    "sfo.ops.linux..",
                    "com.sun.jna..");

    @ArchTest
    static final ArchRule processesAreStartedInOnePlace = noClasses()
            .that()
            .resideOutsideOfPackage("sfo.ops.exec..")
            .should()
            .dependOnClassesThat(belongToAnyOf(ProcessBuilder.class));

    /** The simulator runs an engine's rules, so they must get everything that they know as arguments. */
    @ArchTest
    static final ArchRule storageRulesUseNoIo = classes()
            .that()
            .resideInAPackage(STORAGE_RULES)
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage(
                            STORAGE_RULES,
                            "sfo.protocol.model",
                            "java.lang..",
                            "java.time",
                            "java.util",
                            "java.util.function",
                            "java.util.regex",
                            "java.util.stream",
                            "org.jspecify..")
                    .or(belongToAnyOf(
                            Evidence.class,
                            MirrorRecord.class,
                            Marker.class,
                            Decision.class,
                            VolumeFacts.class,
                            Executor.Rule.class)))
            .andShould()
            .onlyDependOnClassesThat(
                    not(belongToAnyOf(System.class, Thread.class, Clock.class, Random.class, UUID.class)));

    @ArchTest
    static final ArchRule theEnginesDependDownwards = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .layer("engine")
            .definedBy("sfo.ops.volume.(drbd|qemu)")
            .layer("provisioning")
            .definedBy(inEngines("provisioning"))
            .layer("commands")
            .definedBy(inEngines("commands"))
            .layer("facts")
            .definedBy(inEngines("facts"))
            .layer("host")
            .definedBy("sfo.ops.volume.drbd.kernel", "sfo.ops.volume.qemu.daemon")
            .layer("rules")
            .definedBy(inEngines("rules"))
            .whereLayer("engine")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("provisioning")
            .mayOnlyBeAccessedByLayers("engine")
            .whereLayer("commands")
            .mayOnlyBeAccessedByLayers("engine", "provisioning")
            .whereLayer("facts")
            .mayOnlyBeAccessedByLayers("engine", "provisioning", "commands")
            .whereLayer("rules")
            .mayNotAccessAnyLayer();

    private static String inEngines(String layer) {
        return "sfo.ops.volume.(drbd|qemu)." + layer;
    }

    private static String sourceFile(JavaClass type) {
        return type.getPackageName() + "." + type.getSourceCodeLocation().getSourceFileName();
    }

    @ArchTest
    static final ArchRule theFilesOfAnEngineFormNoCycle = slices().assignedFrom(new SliceAssignment() {
                @Override
                public SliceIdentifier getIdentifierOf(JavaClass type) {
                    return resideInAPackage(ENGINES).test(type)
                            ? SliceIdentifier.of(sourceFile(type))
                            : SliceIdentifier.ignore();
                }

                @Override
                public String getDescription() {
                    return "the files of the engines";
                }
            })
            .should()
            .beFreeOfCycles();

    @ArchTest
    static final ArchRule onlyCommandsAndProvisioningStoreRecords = noClasses()
            .that()
            .resideInAPackage(ENGINES)
            .and()
            .resideOutsideOfPackages(inEngines("commands"), inEngines("provisioning"))
            .should()
            .callMethod(RecordFile.class, "save", MirrorRecord.class)
            .orShould()
            .callMethod(Records.class, "save", MirrorRecord.class)
            .orShould()
            .callMethod(MarkerFile.class, "set")
            .orShould()
            .callMethod(MarkerFile.class, "clear");

    /** The methods that change a DRBD volume's disk, resource, tunnel or record. */
    private static final Pattern DRBD_CHANGES = Pattern.compile(String.join(
            "|",
            "RecordFile.(save|forget)",
            "MarkerFile.(set|clear)",
            "DiskIdFile.(write|delete)",
            "ChangeDetector.(seal|unseal|reset|forget|lowerTo|inspect.*)",
            "Backing.(wipeSignatures|write)",
            "DiskSamples.eraseFrom",
            "FileSystems.make.*",
            "Suspension.during",
            "Drbdadm.(run|onReplica|down)",
            "DrbdFiles.(publish|unpublish|forgetSecret)",
            "DrbdLayer.(create|fit|recover|remove|take|drop|merge)",
            "WireGuardDevice.(create|connect|assignAddress|remove)"));

    /** Follows the calls within the engine. That never leads to a rule's commands, which only the executor calls. */
    @ArchTest
    static void theDrbdEngineChangesAVolumeOnlyThroughRules(JavaClasses classes) {
        DescribedPredicate<JavaClass> deciding = resideInAnyPackage(DRBD, DRBD + ".provisioning");
        Stream<String> shortcuts = classes.that(deciding).stream()
                .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                .filter(access -> !deciding.test(access.getTargetOwner()) && changes(access, new HashSet<>()))
                .map(ArchitectureTest::callee)
                .distinct();

        assertThat(shortcuts)
                .containsExactlyInAnyOrder(
                        // Notes the UUID of the file system on a disk that is known to hold the volume.
                        "DrbdDisk.learn",
                        // Copies a setting from the kernel to the resource file.
                        "DrbdLink.readFencing",
                        // Suspends the requests while a rule runs.
                        "DrbdLink.whilePaused",
                        // Creates a device without a peer, whose key is needed before the rule can run.
                        "DrbdTunnel.publicKey");
    }

    private static boolean changes(JavaCodeUnitAccess<?> access, Set<JavaCodeUnit> visited) {
        return DRBD_CHANGES.matcher(callee(access)).matches()
                || access.getTarget().resolveMember().stream()
                        .filter(unit -> resideInAPackage(DRBD + "..").test(unit.getOwner()))
                        .filter(unit -> !callee(access).equals("Drbdadm.query") && visited.add(unit))
                        .flatMap(unit -> Stream.<JavaCodeUnitAccess<?>>concat(
                                unit.getCallsFromSelf().stream(), unit.getCodeUnitReferencesFromSelf().stream()))
                        .anyMatch(next -> changes(next, visited));
    }

    private static String callee(JavaAccess<?> access) {
        return access.getTargetOwner().getSimpleName() + "." + access.getName();
    }

    /** A collaborator is an object of the engine that is no mere value. It is read only in the file that holds it. */
    @ArchTest
    static void noClassOfAnEngineHandsOutItsCollaborators(JavaClasses classes) {
        DescribedPredicate<JavaClass> collaborator = resideInAPackage(ENGINES)
                .and(not(resideInAPackage(STORAGE_RULES)))
                .and(JavaClass.Predicates.TOP_LEVEL_CLASSES)
                .or(belongToAnyOf(RecordFile.class, Exec.class));
        List<JavaField> held = classes.that(resideInAPackage(ENGINES)).stream()
                .flatMap(type -> type.getFields().stream())
                .filter(field -> collaborator.test(field.getRawType()))
                .toList();

        assertThat(held).isNotEmpty().allSatisfy(field -> {
            Stream<JavaAccess<?>> readers = Stream.concat(
                    field.getAccessesToSelf().stream(),
                    field.getOwner().tryGetMethod(field.getName()).stream()
                            .flatMap(getter -> getter.getAccessesToSelf().stream()));
            assertThat(readers.map(access -> sourceFile(access.getOriginOwner())))
                    .as(field.getFullName())
                    .isSubsetOf(sourceFile(field.getOwner()));
        });
    }

    /** These methods of a record read the clock or the boot ID. */
    @ArchTest
    static final ArchRule storageRulesReadNoClock = noClasses()
            .that()
            .resideInAPackage(STORAGE_RULES)
            .should()
            .accessTargetWhere(target(name("now"))
                    .and(targetOwner(resideInAPackage("java.time")))
                    .or(target(nameMatching("as|in|fresh|ofThisBoot|state"))
                            .and(targetOwner(belongToAnyOf(MirrorRecord.class)))));

    /** Targets and LUNs are configured through the server's socket and probed by the built-in initiator. */
    @ArchTest
    static final ArchRule aTargetThatIsServedCostsNoProcess = noClasses()
            .that()
            .resideInAPackage("sfo.ops.iscsi")
            .and()
            // Exceptions: a LUN's file is created only once, and modules are loaded once per boot.
            .doNotBelongToAnyOf(sfo.ops.iscsi.AllocatedFiles.class, sfo.ops.iscsi.LioModules.class)
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(sfo.ops.exec.Exec.class);
}
