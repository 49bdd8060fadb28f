package Suites;

# Reads the files in tests/suites, for tests/run, its filter and .ci/changed. CONTRIBUTING.md describes
# their format. These scripts use only the modules of Debian's perl-base.

use strict;
use warnings;

use Cwd            qw(abs_path);
use Exporter       qw(import);
use File::Basename qw(dirname);
use List::Util     qw(any);

our @EXPORT_OK = qw(compile_glob is_selected load_suites read_lines refuse);

my $DIRECTORY = dirname( dirname( abs_path(__FILE__) ) ) . '/suites';

# Ends the script because of a wrong argument.
sub refuse {
    my ($message) = @_;
    print {*STDERR} "$message\n";
    exit 2;
}

sub read_lines {
    my ($path) = @_;
    open my $file, '<', $path or die "cannot read $path: $!\n";
    my @lines = map { s/\r?\n\z//r } <$file>;
    close $file;
    return @lines;
}

# `*` stands for any text.
sub compile_glob {
    my ($glob)  = @_;
    my $pattern = join '.*', map { quotemeta } split /[*]/, $glob, -1;
    return qr/\A$pattern\z/s;
}

# Returns {NAME => {about => [WORD…], needs => […], paths => […], tests => {PROGRAM => [PATTERN…]}}}.
sub load_suites {
    opendir my $directory, $DIRECTORY or die "cannot read $DIRECTORY: $!\n";
    return { map { $_ => parse_suite($_) } grep { /\A[a-z0-9-]+\z/ } readdir $directory };
}

sub parse_suite {
    my ($name) = @_;
    my %suite = ( about => [], needs => [], paths => [], tests => {} );
    my ( $program, $number );
    for my $line ( read_lines("$DIRECTORY/$name") ) {
        my $place = "tests/suites/$name:" . ++$number;
        next if $line =~ /\A\s*(?:#|\z)/;
        if ( $line =~ /\A(about|needs|paths) (.+)/ ) {
            push @{ $suite{$1} }, split ' ', $2;
        }
        elsif ( $line =~ m{\Atests ([\w-]+/\w+)\s*\z} ) {
            $program = $1;
        }
        elsif ( defined $program && $line =~ /\A\s+(!?)(\S+)\s*\z/ ) {
            my %pattern = ( is_exception => $1, glob => $2, place => $place );
            push @{ $suite{tests}{$program} }, { %pattern, regex => compile_glob( $pattern{glob} ) };
        }
        else {
            die "$place: expected `about`, `needs`, `paths`, or `tests PACKAGE/PROGRAM` and indented names\n";
        }
    }
    return \%suite;
}

# Whether the suite $name has this test. The empty name is the first level, which has the tests of no suite.
sub is_selected {
    my ( $suites, $name, $program, $test ) = @_;
    return has_test( $suites->{$name}, $program, $test ) if $name;
    return !any { has_test( $_, $program, $test ) } values %{$suites};
}

sub has_test {
    my ( $suite, $program, $test ) = @_;
    my @matches = grep { $test =~ $_->{regex} } @{ $suite->{tests}{$program} // [] };
    return @matches && !any { $_->{is_exception} } @matches;
}

1;
