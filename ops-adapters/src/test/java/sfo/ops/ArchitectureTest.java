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

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.time.Clock;
import java.util.Random;
import java.util.UUID;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;

/** The dependency rules of the adapters. */
@AnalyzeClasses(packages = "sfo.ops", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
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
                    .or(belongToAnyOf(Evidence.class, MirrorRecord.class)))
            .andShould()
            .onlyDependOnClassesThat(
                    not(belongToAnyOf(System.class, Thread.class, Clock.class, Random.class, UUID.class)));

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
