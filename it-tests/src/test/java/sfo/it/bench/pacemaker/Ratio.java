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
    /** The two-sided 95% quantiles of Student's distribution, from one degree of freedom. The last errs on the wide side for more. */
    private static final double[] STUDENT = {
        12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23, 2.20, 2.18, 2.16, 2.14
    };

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
        return new Ratio(
                Math.exp(mean),
                Math.exp(STUDENT[Math.min(pairs - 1, STUDENT.length) - 1] * Math.sqrt(variance / pairs)));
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
