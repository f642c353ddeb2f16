package sfo.it.bench.pacemaker;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * The geometric mean of the ratios of paired measurements.
 *
 * @param spread the factor between the mean and either end of its 95% confidence interval; infinite for one pair
 */
record Ratio(double mean, double spread) {
    /** The two-sided 95% quantiles of Student's distribution, for one to five degrees of freedom. */
    private static final double[] STUDENT = {12.71, 4.30, 3.18, 2.78, 2.57};

    /** Ignores the values of an unfinished round. */
    static Ratio of(List<Double> values, List<Double> baseline) {
        int pairs = Math.min(values.size(), baseline.size());
        double[] logs = IntStream.range(0, pairs)
                .mapToDouble(pair -> Math.log(values.get(pair) / baseline.get(pair)))
                .toArray();
        double mean = Arrays.stream(logs).average().orElseThrow();
        if (pairs == 1) {
            return new Ratio(Math.exp(mean), Double.POSITIVE_INFINITY);
        }
        double variance =
                Arrays.stream(logs).map(log -> (log - mean) * (log - mean)).sum() / (pairs - 1);
        return new Ratio(Math.exp(mean), Math.exp(quantile(pairs - 1) * Math.sqrt(variance / pairs)));
    }

    /** Beyond the table, a series in the degrees of freedom is accurate to 0.01. */
    static double quantile(int degrees) {
        return degrees <= STUDENT.length ? STUDENT[degrees - 1] : 1.96 + 2.4 / degrees + 3.0 / degrees / degrees;
    }

    boolean isPrecise() {
        return spread <= 1.15;
    }

    @Override
    public String toString() {
        return Double.isInfinite(spread)
                ? String.format(Locale.ROOT, "%.2f (one round)", mean)
                : String.format(
                        Locale.ROOT,
                        "%.2f (%.2f to %.2f%s)",
                        mean,
                        mean / spread,
                        mean * spread,
                        isPrecise() ? "" : ", imprecise");
    }
}
