package Suites;

# Reads the files in tests/suites, and their profiles of nextest. CONTRIBUTING.md describes
# both. These scripts use only the modules of Debian's perl-base.

use strict;
use warnings;

use Cwd            qw(abs_path);
use Exporter       qw(import);
use File::Basename qw(dirname);
use List::Util     qw(any);

our @EXPORT_OK = qw(compile_glob list_patterns load_suites matches_filter read_lines refuse);

my $ROOT = dirname( abs_path(__FILE__) ) . '/../..';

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

# Returns {NAME => {about => [WORD…], needs => […], paths => […], filter => TEXT}}. The filter is that of the
# profile NAME of nextest, or empty if the suite has no Rust tests.
sub load_suites {
    opendir my $directory, "$ROOT/tests/suites" or die "cannot read tests/suites: $!\n";
    my %suites   = map { $_ => parse_suite($_) } grep { /\A[a-z0-9-]+\z/ } readdir $directory;
    my $profiles = join "\n", read_lines("$ROOT/.config/nextest.toml");
    my %filters  = $profiles =~ /^\[profile[.]([\w-]+)\]\n(?:[^[\n].*\n|\n)*?default-filter = ['"]+([^'"]+)/mg;
    $suites{$_}{filter} = $filters{$_} // '' for keys %suites;
    return \%suites;
}

sub parse_suite {
    my ($name) = @_;
    my %suite = ( about => [], needs => [], paths => [] );
    my $number;
    for my $line ( read_lines("$ROOT/tests/suites/$name") ) {
        $number++;
        next if $line =~ /\A\s*(?:#|\z)/;
        my ( $key, $words ) = $line =~ /\A(about|needs|paths) (.+)/
          or die "tests/suites/$name:$number: expected `about`, `needs` or `paths`\n";
        push @{ $suite{$key} }, split ' ', $words;
    }
    return \%suite;
}

# Returns (BINARY_ID => [GLOB…]): the test programs of a filter, each with the patterns that follow it.
sub list_patterns {
    my ($filter) = @_;
    my ( undef, @parts ) = split /binary_id[(](.+?)[)]/, $filter, -1;
    my %patterns;
    while ( my ( $binary, $rest ) = splice @parts, 0, 2 ) {
        push @{ $patterns{$binary} }, $rest =~ /test[(][#=](.+?)[)]/g;
    }
    return %patterns;
}

# Evaluates a filter as nextest does.
sub matches_filter {
    my ( $filter, $binary, $test ) = @_;
    local $_ = $filter =~ s/\s//gr;
    s/binary_id[(](.+?)[)]/$1 eq $binary ? 1 : 0/ge;
    s/test[(][#=](.+?)[)]/$test =~ compile_glob("$1") ? 1 : 0/ge;

    # The innermost brackets are true if one of their alternatives has neither a false term nor a true exception.
    $_ = "($_)";
    1 while s/[(]([01&|-]+)[)]/( any { !m{(?<!-)0|-1} } split m{[|]}, $1 ) ? 1 : 0/e;
    die "A suite's filter in .config/nextest.toml has a form that tests/run cannot read:\n$filter\n" if !/\A[01]\z/;
    return $_;
}

1;
