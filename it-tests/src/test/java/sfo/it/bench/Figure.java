package sfo.it.bench;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.stream.IntStream;

/** A repeated measurement.
 * @param unit the unit of the runs and the limit
 * @param runs the values, in the order of measurement
 * @param limit the upper limit for the median, or a baseline to compare it with; 0 if there is none */
public record Figure(String name, String unit, List<Double> runs, double limit) {
    @JsonProperty
    public double median() {
        return median(runs);
    }

    public static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    /** The median divided by the limit; 0 if there is no limit. */
    @JsonProperty
    public double ratio() {
        return limit == 0 ? 0 : Math.round(100 * median() / limit) / 100.0;
    }

    /** The median of each run's ratio to the same run of the baseline. */
    double medianRatioTo(Figure baseline) {
        return median(IntStream.range(0, runs.size())
                .mapToObj(run -> runs.get(run) / baseline.runs.get(run))
                .toList());
    }

    String line() {
        String within = limit == 0 ? "" : String.format("%8.0f %6.2f", limit, ratio());
        return String.format("%-52s %9.1f %-4s %s", name, median(), unit, within);
    }
}
