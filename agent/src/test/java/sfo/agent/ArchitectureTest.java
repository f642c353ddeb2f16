package sfo.agent;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.net.InetAddress;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.Map;
import java.util.Set;
import sfo.ops.volume.Mirror;
import sfo.protocol.control.Client;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Frame;

/** The dependency rules between packages; see agent/docs/architecture.md. */
@AnalyzeClasses(packages = "sfo", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
    private static final String RULES = "sfo.agent.rules..";
    private static final int MAX_FILES_PER_PACKAGE = 28;

    /**
     * One cycle is allowed: the released interface {@code Host} returns a {@code Mirror}, so neither can move to
     * another package.
     */
    @ArchTest
    static final ArchRule packagesHaveNoCycles = slices().matching("sfo.(**)")
            .should()
            .beFreeOfCycles()
            .ignoreDependency(resideInAPackage("sfo.ops.api"), belongToAnyOf(Mirror.class));

    /**
     * Counts source files, including package-info.java. {@code sfo.protocol} is exempt, because its class names appear
     * in stored data and cannot change.
     */
    @ArchTest
    static void packagesAreSmall(JavaClasses classes) {
        Map<String, Set<String>> files = classes.stream()
                .filter(not(resideInAPackage("sfo.protocol..")))
                .collect(groupingBy(JavaClass::getPackageName, mapping(ArchitectureTest::sourceFile, toSet())));
        assertThat(files.keySet())
                .isNotEmpty()
                .filteredOn(name -> files.getOrDefault(name, Set.of()).size() > MAX_FILES_PER_PACKAGE)
                .as("packages with more than %d files", MAX_FILES_PER_PACKAGE)
                .isEmpty();
    }

    private static String sourceFile(JavaClass type) {
        return type.getSourceCodeLocation().getSourceFileName();
    }

    @ArchTest
    static final ArchRule productionCodeKnowsNeitherTheLabNorTheDemo = noClasses()
            .that()
            .resideOutsideOfPackages("sfo.agent.lab..", "sfo.agent.demo..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("sfo.agent.lab..", "sfo.agent.demo..");

    @ArchTest
    static final ArchRule onlyTheDemoDependsOnBoot = noClasses()
            .that(not(resideInAnyPackage("sfo.agent.boot", "sfo.agent.demo")))
            .should()
            .dependOnClassesThat()
            .resideInAPackage("sfo.agent.boot");

    @ArchTest
    static final ArchRule volumeBackEndsAreIndependent = slices().matching(
                    "sfo.ops.volume.(qemu|drbd|sendreceive|shared)..")
            .should()
            .notDependOnEachOther();

    @ArchTest
    static final ArchRule theCommandLineKnowsNoActors = noClasses()
            .that()
            .resideInAPackage("sfo.agent.cli..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "sfo.agent.operations.local..",
                    "sfo.agent.group",
                    "sfo.agent.failover",
                    "sfo.agent.backup",
                    "sfo.agent.membership");

    @ArchTest
    static final ArchRule rulesKnowNothingButWhatTravels = classes()
            .that()
            .resideInAPackage(RULES)
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage(
                            RULES,
                            "sfo.protocol..",
                            "java.lang..",
                            "java.util..",
                            "java.time..",
                            "java.nio.charset..",
                            "java.security..",
                            "com.fasterxml.jackson..",
                            // Allowed because it reads no clock: it computes only with the times passed to it.
                            "com.cronutils..",
                            "org.jspecify.annotations..")
                    .or(belongToAnyOf(
                            java.io.Serializable.class,
                            java.io.IOException.class,
                            java.io.UncheckedIOException.class)));

    @ArchTest
    static final ArchRule rulesHaveNoClock = noClasses()
            .that()
            .resideInAPackage(RULES)
            .should()
            .callMethod(Instant.class, "now")
            .orShould()
            .callMethod(LocalDateTime.class, "now")
            .orShould()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .callMethod(System.class, "currentTimeMillis")
            .orShould()
            .dependOnClassesThat(belongToAnyOf(Clock.class, ProcessHandle.class, ProcessBuilder.class));

    @ArchTest
    static final ArchRule rulesDrawNoLots = noClasses()
            .that()
            .resideInAPackage(RULES)
            .should()
            .callMethod(java.util.UUID.class, "randomUUID")
            .orShould()
            .dependOnClassesThat(belongToAnyOf(java.util.Random.class));

    @ArchTest
    static final ArchRule akkaIsKnownOnlyWhereActorsAre = noClasses()
            .that(not(resideInAnyPackage(
                            "sfo.agent.boot..",
                            "sfo.agent.runtime..",
                            "sfo.agent.journal..",
                            "sfo.agent.operations.local..",
                            "sfo.agent.membership..",
                            "sfo.agent.group..",
                            "sfo.agent.backup..",
                            "sfo.agent.failover.."))
                    // ControlPart connects the control socket to the actor system.
                    .and(not(simpleName("ControlPart"))))
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("akka..", "scala..");

    @ArchTest
    static final ArchRule adaptersKnowNeitherAkkaNorTheAgent = noClasses()
            .that()
            .resideInAPackage("sfo.ops..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("akka..", "scala..", "sfo.agent..", "info.picocli..");

    @ArchTest
    static final ArchRule settingsKnowNeitherAdaptersNorTheAgent = noClasses()
            .that()
            .resideInAPackage("sfo.config..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("akka..", "sfo.agent..", "sfo.ops..");

    @ArchTest
    static final ArchRule whatTravelsKnowsNothingOfOurs = noClasses()
            .that()
            .resideInAPackage("sfo.protocol..")
            .should()
            .dependOnClassesThat(resideInAPackage("sfo..").and(not(resideInAPackage("sfo.protocol.."))));

    @ArchTest
    static final ArchRule whatTravelsNeverLooksUpNames = noClasses()
            .that()
            .resideInAPackage("sfo.protocol..")
            .and(not(simpleName("Cidr")))
            .should()
            .callMethod(InetAddress.class, "getByName", String.class);

    @ArchTest
    static final ArchRule thePlainClientNeedsNothingButTheJdk = noClasses()
            .that()
            .belongToAnyOf(Client.class, Frame.class, ExitCode.class)
            .should()
            .dependOnClassesThat(resideInAnyPackage("sfo..", "com..", "akka..", "scala..", "picocli..", "org.slf4j..")
                    .and(not(simpleName("ExitCode[]")))
                    .and(not(belongToAnyOf(Client.class, Frame.class, ExitCode.class))));

    @ArchTest
    static final ArchRule processesAreStartedInOnePlace = noClasses()
            .that(not(resideInAnyPackage("sfo.ops.exec.."))
                    // The demo is not part of an agent. It starts agents and clients, as an operator would.
                    .and(not(resideInAnyPackage("sfo.agent.demo..", "sfo.agent.lab.."))))
            .should()
            .dependOnClassesThat(belongToAnyOf(ProcessBuilder.class))
            .orShould()
            .callMethod(Runtime.class, "exec", String[].class);

    @ArchTest
    static final ArchRule onlyTheSocketsSideParsesWords = noClasses()
            .that(not(resideInAnyPackage("sfo.agent.cli..", "sfo.agent.boot..", "sfo.agent.demo..")))
            .should()
            .dependOnClassesThat()
            .resideInAPackage("picocli..");
}
