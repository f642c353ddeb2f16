package sfo.agent.web;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the samples of one scrape and writes them with the Prometheus client. If a series is set twice, the last
 * value wins.
 */
final class Samples {
    private final Labels common;
    private final String version;
    private final Map<Metric, Map<Labels, Double>> values = new EnumMap<>(Metric.class);

    Samples(String appliance, String version) {
        this.common = Labels.of("appliance", appliance);
        this.version = version;
    }

    /** @param labels the values, in the order of {@link Metric#labels} */
    void set(Metric metric, double value, String... labels) {
        values.computeIfAbsent(metric, absent -> new HashMap<>())
                .put(common.merge(Labels.of(metric.labels(), List.of(labels))), value);
    }

    void count(Metric metric, long value, String... labels) {
        set(metric, (double) value, labels);
    }

    void flag(Metric metric, boolean value, String... labels) {
        set(metric, value ? 1 : 0, labels);
    }

    void time(Metric metric, Instant value, String... labels) {
        set(metric, value.toEpochMilli() / 1000.0, labels);
    }

    byte[] text() {
        MetricSnapshots.Builder all = MetricSnapshots.builder()
                .metricSnapshot(InfoSnapshot.builder()
                        .name("sfo_build")
                        .help("The agent's version")
                        .dataPoint(new InfoSnapshot.InfoDataPointSnapshot(common.add("version", version)))
                        .build());
        values.forEach((metric, series) ->
                all.metricSnapshot(metric.isCounter() ? counter(metric, series) : gauge(metric, series)));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            PrometheusTextFormatWriter.create().write(out, all.build());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.toByteArray();
    }

    private static GaugeSnapshot gauge(Metric metric, Map<Labels, Double> series) {
        GaugeSnapshot.Builder gauge =
                GaugeSnapshot.builder().name(metric.fullName()).help(metric.help());
        series.forEach((labels, value) -> gauge.dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                .labels(labels)
                .value(value)
                .build()));
        return gauge.build();
    }

    private static CounterSnapshot counter(Metric metric, Map<Labels, Double> series) {
        CounterSnapshot.Builder counter = CounterSnapshot.builder()
                .name(metric.fullName().replaceFirst("_total$", ""))
                .help(metric.help());
        series.forEach((labels, value) -> counter.dataPoint(CounterSnapshot.CounterDataPointSnapshot.builder()
                .labels(labels)
                .value(value)
                .build()));
        return counter.build();
    }
}
