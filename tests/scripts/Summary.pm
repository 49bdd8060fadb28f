package Summary;

# What tests/run prints after the tests.

use strict;
use warnings;

use Exporter   qw(import);
use List::Util qw(any);
use Suites     qw(read_lines);
use Text::Wrap qw(wrap);

our @EXPORT_OK = qw(print_missing print_slowest print_suites_left_out);

my $SLOWEST_SHOWN = 10;

my $SANDBOX_REMEDY = <<'END';
The sandbox needs Linux with user namespaces, which this system forbids. To allow them:
  on Ubuntu 24.04  sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
  in a container   start it with --security-opt={seccomp,apparmor,systempaths}=unconfined, and for root
                   with --cap-add={SYS_ADMIN,NET_ADMIN,SYS_PTRACE}
  elsewhere        `cargo run -- -C fixtures/hello-db doctor` names the setting
END

# $report is the JUnit file of nextest.
sub print_slowest {
    my ($report) = @_;
    my @tests    = map  { +{/(\w+)="([^"]*)"/g} } grep { /\A\s*<testcase / } read_lines($report);
    my @slowest  = sort { $b->{time} <=> $a->{time} } @tests;
    print "\nSlowest tests:\n" if @slowest;
    printf "%7.1f s  %s %s\n", @{$_}{qw(time classname name)} for splice @slowest, 0, $SLOWEST_SHOWN;
    return;
}

sub print_missing {
    my @needs = @_;
    return if !@needs;
    print "\nTests that need these were ignored: @{[ join ', ', @needs ]}.\n";
    return if $^O ne 'linux';
    print $SANDBOX_REMEDY if ( any { /sandbox/ } @needs ) && ( $ENV{BANQUET_SKIP} // '' ) !~ /sandbox|\ball\b/;
    return;
}

sub print_suites_left_out {
    my ($suites) = @_;
    print "\nSuites that were left out; `.ci/run --help` describes them:\n";
    print wrap( '  ', '  ', sort keys %{$suites} ), "\n";
    return;
}

1;
