#!/usr/bin/perl
# Runs a command in a new session, and collects the processes that lose their parent below it.
# The arguments are a token and the command. Descriptor 4 is the standard error.
## no critic (RequireUseStrict RequireUseWarnings) - modules take time, and an image may lack them.

my ($token, @command) = @ARGV;
my $PR_SET_CHILD_SUBREAPER = 36;
my $WNOHANG = 1;
# The numbers of system calls by ELF machine: x86-64 and AArch64.
my %CALLS = (62 => {prctl => 157, setsid => 112}, 183 => {prctl => 167, setsid => 157});

sub read_start {
    my ($path) = @_;
    open my $file, '<:raw', $path or return '';
    read $file, my $bytes, 64;
    close $file;
    return $bytes;
}

sub exit_if_childless {
    my ($code) = @_;
    while (my $child = waitpid -1, $WNOHANG) {
        exit $code if $child < 0;
    }
    return;
}

# The other processes that have the command's output.
sub list_writers {
    my %is_output = map { readlink("/proc/$$/fd/$_") => 1 } 1, 4;
    opendir my $processes, '/proc' or return;
    my @others = grep { /^\d+$/ && $_ != $$ } readdir $processes;
    return grep { $is_output{readlink "/proc/$_/fd/1"} || $is_output{readlink "/proc/$_/fd/2"} } @others;
}

# As in the engine, background processes get two seconds to finish their output. 200 ms of silence end that,
# unless a signal has ended the shell: its children may still be handling the same one.
sub await_output {
    my ($code) = @_;
    my $counts = '';
    my $quiet_rounds = 0;
    for (1 .. 100) {
        exit_if_childless($code);
        my @writers = list_writers() or last;
        my $former_counts = $counts;
        $counts = join '', map { read_start("/proc/$_/io") } @writers;
        my $is_blocked = grep { read_start("/proc/$_/wchan") =~ /pipe_write/ } @writers;
        $quiet_rounds = $is_blocked || $counts ne $former_counts ? 0 : $quiet_rounds + 1;
        last if $quiet_rounds == 10 && $code <= 128;
        select undef, undef, undef, 0.02;    ## no critic (ProhibitSleepViaSelect)
    }
    return;
}

local $0 = 'kitchen-reaper';
my $calls = $CALLS{unpack 'v', substr read_start($^X), 18};
my $is_reaper = $calls && syscall($calls->{prctl}, $PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0;
my $shell = $is_reaper ? fork : undef;
if (!defined $shell) {
    local $ENV{BANQUET_NO_REAPER} = 1;
    exec @command or exit 126;
}
if ($shell == 0) {
    syscall $calls->{setsid};
    exec @command or exit 126;
}

local @SIG{qw(HUP INT PIPE TERM)} = ('IGNORE') x 4;
chdir '/';
my $ended;
do { $ended = wait } while $ended != $shell && $ended > 0;
my $code = $? & 127 ? 128 + ($? & 127) : $? >> 8;
await_output($code);

# This process must outlive the others, so the engine cannot report the exit code.
for my $descriptor (1, 4) {
    open my $stream, '>&=', $descriptor or next;
    printf {$stream} "\001%s%03d", $token, $code;
    close $stream;
}
1 while wait > 0;
exit $code;
