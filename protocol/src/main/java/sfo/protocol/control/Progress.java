package sfo.protocol.control;

/** A progress report for one step of a running operation. {@code state} is as in {@link Views.StepView}. */
public record Progress(String operation, String step, String title, String state, long millis, String detail) {}
