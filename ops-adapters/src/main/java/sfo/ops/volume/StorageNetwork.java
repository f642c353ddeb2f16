package sfo.ops.volume;

import sfo.config.load.Settings;

/**
 * The network and host settings of this appliance's mirrors.
 *
 * @param address this appliance's address, on which the exports listen
 * @param keys the keys with which primary and replica authenticate each other
 * @param resyncLimit the maximum resync rate per volume, in bytes per second; 0 for no limit
 * @param kernelNbd whether volumes are exposed through the kernel's NBD client, if available, instead of as FUSE files
 */
public record StorageNetwork(String address, Settings.Tls keys, long resyncLimit, boolean kernelNbd) {}
