package sfo.ops;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Marks a test that changes global kernel state, such as the DRBD resource r0. It runs only on a disposable machine. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag("vm")
@EnabledIfSystemProperty(
        named = "sfo.testbed",
        matches = "true",
        disabledReason = "it needs a kernel of its own: KernelContractsIT")
@Execution(ExecutionMode.SAME_THREAD)
public @interface OnOwnKernel {}
