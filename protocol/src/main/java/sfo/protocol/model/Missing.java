package sfo.protocol.model;

import java.util.List;

/**
 * A prerequisite that an appliance lacks, in the form in which several are combined into one finding.
 *
 * @param text names the prerequisite; without packages, it also says how to get it
 * @param packages the Debian packages that provide it
 */
public record Missing(String text, List<String> packages) {}
