/** {@code it-tests/bin/chaos}: random faults on real daemons, and a checker for what the clients and the switch saw. */
package sfo.it.chaos;
