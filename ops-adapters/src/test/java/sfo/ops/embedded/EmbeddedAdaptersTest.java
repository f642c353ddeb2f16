package sfo.ops.embedded;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.embedded.EmbeddedPair.B2;
import static sfo.ops.embedded.EmbeddedPair.GROUP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Adapter;
import sfo.ops.api.AdapterContract;
import sfo.protocol.plan.Resource;

/** Runs the adapter contract for each step of an embedded failover, with the preceding steps applied once. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ParameterizedClass
@ValueSource(
        classes = {
            Resource.PrimaryVolume.class,
            Resource.MountedVolume.class,
            Resource.ImportedPool.class,
            Resource.GroupHost.class,
            Resource.ClosedInterface.class,
            Resource.IsolationLease.class,
            Resource.NfsServer.class,
            Resource.SmbServer.class,
            Resource.IscsiServer.class,
            Resource.RaisedInterface.class,
            Resource.OpenInterface.class
        })
@Execution(ExecutionMode.SAME_THREAD)
class EmbeddedAdaptersTest extends AdapterContract<Resource> {
    @Parameter
    @SuppressWarnings("NullAway.Init")
    Class<? extends Resource> kind;

    @SuppressWarnings("NullAway.Init")
    private EmbeddedPair pair;

    @SuppressWarnings("NullAway.Init")
    private Resource resource;

    private Map<Path, byte[]> before = Map.of();

    @BeforeParameterizedClassInvocation(injectArguments = false)
    void theStepsBeforeItAreDone(@TempDir Path root) throws Exception {
        pair = new EmbeddedPair(root);
        pair.startOnA();
        pair.world.cutPower("a");
        List<Resource> plan = new ArrayList<>(EmbeddedPair.plan(pair.b, B2));
        plan.add(4, new Resource.IsolationLease(GROUP, "fo0"));
        if (kind == Resource.ImportedPool.class) {
            String point = pair.b.mountPoint(GROUP, "tank").toString();
            plan.set(1, new Resource.ImportedPool(GROUP, EmbeddedPair.volume(), point, B2));
        }
        for (Resource each : plan) {
            resource = each;
            if (kind.isInstance(each)) {
                break;
            }
            EmbeddedPair.apply(pair.b, each);
        }
        before = files();
    }

    @AfterParameterizedClassInvocation
    void close() {
        pair.close();
    }

    @Override
    protected Adapter<Resource> adapter() {
        return EmbeddedPair.adapter(pair.b, resource);
    }

    @Override
    protected Resource resource() {
        return resource;
    }

    /** Applies the resource, and fails before reporting success. */
    @Override
    protected void halfApply() throws Exception {
        String name =
                kind.getSimpleName().replaceAll("(?<=[a-z])(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
        pair.fault("b", name, "apply after fail");
        assertThatThrownBy(() -> EmbeddedPair.apply(pair.b, resource)).hasMessageContaining("fault injected");
    }

    /** Restores all files to their state before the apply. */
    @Override
    protected void takeAway() throws Exception {
        Map<Path, byte[]> now = files();
        for (Path path : now.keySet().stream().sorted(Comparator.reverseOrder()).toList()) {
            byte[] was = before.get(path);
            if (was == null) {
                Files.delete(path);
            } else if (!Arrays.equals(was, now.get(path))) {
                Files.write(path, was);
            }
        }
    }

    /**
     * Returns the content of every file. Directories are included with empty content. Takes the lock, because the
     * mirrors write records in the background.
     */
    private Map<Path, byte[]> files() throws IOException {
        return pair.world.locked(this::readFiles);
    }

    private Map<Path, byte[]> readFiles() throws IOException {
        Map<Path, byte[]> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(pair.root)) {
            for (Path path : all.toList()) {
                files.put(path, Files.isDirectory(path) ? new byte[0] : Files.readAllBytes(path));
            }
        }
        return files;
    }
}
