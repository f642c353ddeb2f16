package sfo.ops;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Changes what a kernel has but once, such as DRBD's resource r0: never on a machine that somebody needs. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag("vm")
@EnabledIfSystemProperty(
        named = "sfo.testbed",
        matches = "true",
        disabledReason = "it needs a kernel of its own: KernelContractsIT")
@Execution(ExecutionMode.SAME_THREAD)
public @interface OnOwnKernel {}
