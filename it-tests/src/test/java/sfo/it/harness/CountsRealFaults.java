package sfo.it.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import sfo.it.simulate.RealFaults;
import sfo.it.simulate.RealFaults.Story;

/** Counts the faults injected by the scenarios that are tagged with an invariant. */
public final class CountsRealFaults implements TestExecutionListener {
    private static final String INVARIANT = "I[1-8]";

    private final Map<String, Map<String, Story>> run = new TreeMap<>();
    private Optional<TestPlan> plan = Optional.empty();

    @Override
    public void testPlanExecutionStarted(TestPlan started) {
        plan = Optional.of(started);
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.isTest()) {
            Faults.taken(); // Discard faults between tests.
        }
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        // Skipped and aborted tests do not count.
        if (!test.isTest() || result.getStatus() == TestExecutionResult.Status.ABORTED) {
            return;
        }
        // Not every kind of fault is counted individually, so assume at least one.
        int faults = Math.max(1, Faults.taken());
        String className = "";
        List<String> names = new ArrayList<>();
        Set<String> invariants = new TreeSet<>();
        // A dynamic test inherits the tags of its factory method.
        Optional<TestIdentifier> up = Optional.of(test);
        while (up.isPresent() && className.isEmpty()) {
            up.get().getTags().stream()
                    .map(TestTag::getName)
                    .filter(tag -> tag.matches(INVARIANT))
                    .forEach(invariants::add);
            if (up.get().getSource().orElse(null) instanceof ClassSource source) {
                className = source.getClassName();
            } else {
                names.add(0, up.get().getDisplayName());
            }
            up = plan.orElseThrow().getParent(up.get());
        }
        if (!invariants.isEmpty()) {
            boolean violated = result.getStatus() == TestExecutionResult.Status.FAILED;
            run.computeIfAbsent(className, name -> new TreeMap<>())
                    .put(String.join(" ", names), new Story(invariants, faults, violated));
        }
    }

    @Override
    public synchronized void testPlanExecutionFinished(TestPlan finished) {
        if (!run.isEmpty()) {
            // Tests run in their module's directory.
            RealFaults.at(Path.of("..").resolve(RealFaults.FILE)).write(run);
        }
    }
}
