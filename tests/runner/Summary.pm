package Summary;

# What tests/run prints after the tests.

use strict;
use warnings;

use Exporter   qw(import);
use List::Util qw(any uniq);
use Suites     qw(read_lines);
use Text::Wrap qw(wrap);

our @EXPORT_OK = qw(find_stale_patterns print_skipped print_slowest print_suites_left_out);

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

# Each of @skips is [REQUIREMENT, TEST].
sub print_skipped {
    my ( $suite, @skips ) = @_;
    my $count = uniq map { $_->[1] } @skips;
    printf "\n%d %s skipped%s\n", $count, $count == 1 ? 'test was' : 'tests were',
      $count ? ', although counted as passed above:' : '.';

    my ( %by_need, %is_missing );
    $by_need{ $_->[0] }{ $_->[1] } = 1 for @skips;
    for my $need ( sort keys %by_need ) {
        my $tests = keys %{ $by_need{$need} };
        $is_missing{$need} = !any { $_ eq $need || $_ eq 'all' } split /\s*,\s*/, $ENV{BANQUET_SKIP} // '';
        printf "%5d %s %s (%s)\n", $tests, $tests == 1 ? 'needs' : 'need', $need,
          $is_missing{$need} ? 'not available here' : 'left out by BANQUET_SKIP';
    }
    print $SANDBOX_REMEDY if $is_missing{sandbox} || $is_missing{'user-sandbox'};
    print "`.ci/run $suite` installs what the suite needs.\n" if $suite && any { $_ } values %is_missing;
    return;
}

sub print_suites_left_out {
    my ($suites) = @_;
    print "\nSuites that were left out; `.ci/run --help` describes them:\n";
    print wrap( '  ', '  ', sort keys %{$suites} ), "\n";
    return;
}

# A message for each pattern that matches no test, such as an old name. Each of @listed is [PROGRAM, TEST].
# Packages that exist but were not built are not checked.
sub find_stale_patterns {
    my ( $suites, @listed ) = @_;
    my ( %tests, @messages );
    push @{ $tests{ $_->[0] } }, $_->[1] for @listed;
    my %is_left_out = map { /\Aname = "(.+)"/ ? ( $1 => 1 ) : () } read_lines('Cargo.lock');
    delete @is_left_out{ map { s{/.*}{}r } keys %tests };
    for my $suite ( @{$suites}{ sort keys %{$suites} } ) {
        for my $program ( grep { !$is_left_out{s{/.*}{}r} } sort keys %{ $suite->{tests} } ) {
            for my $pattern ( @{ $suite->{tests}{$program} } ) {
                next if any { $_ =~ $pattern->{regex} } @{ $tests{$program} // [] };
                push @messages, "$pattern->{place}: $program has no test $pattern->{glob}\n";
            }
        }
    }
    return @messages;
}

1;
