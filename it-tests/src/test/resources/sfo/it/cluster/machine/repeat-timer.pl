# Repeats the timer interrupt of a user-mode Linux kernel once a second. Ends with the kernel.
#   perl repeat-timer.pl PID_OF_THE_KERNEL
# The kernel occasionally misses this signal. It arms its timer only in the handler, so all its timers would stop
# for good. A superfluous interrupt is harmless.
use strict;
use warnings;
use POSIX qw(SIGALRM);

my $pid = 0 + shift;
while (open my $status, '<', "/proc/$pid/status") {
    my ($caught) = map { /^SigCgt:\s+\w*(\w{8})$/ } <$status>;
    # The signal would end a kernel that has not installed its handler yet.
    kill SIGALRM, $pid if hex($caught // 0) & 1 << (SIGALRM - 1);
    sleep 1;
}
