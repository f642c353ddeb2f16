package sfo.agent.web;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import sfo.agent.rules.alert.Observation;

/** Renders an observation in the Prometheus text format. */
final class Metrics {
    private Metrics() {}

    static byte[] render(Observation seen) {
        GaugeSnapshot observed = GaugeSnapshot.builder()
                .name("sfo_observation_timestamp_seconds")
                .help("When the agent last determined its state")
                .dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                        .value(seen.at().toEpochMilli() / 1000.0)
                        .build())
                .build();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try {
            PrometheusTextFormatWriter.create().write(out, MetricSnapshots.of(observed));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.toByteArray();
    }
}
