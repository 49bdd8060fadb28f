package Suites;

# Reads the files in tests/suites, which CONTRIBUTING.md describes. The first level may use only the modules of
# Debian's perl-base.

use strict;
use warnings;

use Cwd            qw(abs_path);
use Exporter       qw(import);
use File::Basename qw(dirname);

our @EXPORT_OK = qw(load_suites read_lines refuse write_filter);

my $ROOT = dirname( abs_path(__FILE__) ) . '/../..';
my @KEYS = qw(about crates needs options paths);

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

# Returns {NAME => {about => [WORD…], crates => […], needs => […], options => […], paths => […]}}.
sub load_suites {
    opendir my $directory, "$ROOT/tests/suites" or die "cannot read tests/suites: $!\n";
    return { map { $_ => parse_suite($_) } grep { /\A[\w-]+\z/ } readdir $directory };
}

sub parse_suite {
    my ($name) = @_;
    die "tests/suites/$name: a suite has the name of its Rust module, so write `_` for `-`\n" if $name =~ /-/;
    my %suite = map { $_ => [] } @KEYS;
    my $number;
    for my $line ( read_lines("$ROOT/tests/suites/$name") ) {
        $number++;
        my ( $key, @words ) = split ' ', $line;
        next if !defined $key || $key =~ /\A#/;
        die "tests/suites/$name:$number: expected one of the words @KEYS, and not `$key`\n" if !$suite{$key};
        push @{ $suite{$key} }, @words;
    }
    return \%suite;
}

sub read_package_name {
    my ($crate) = @_;
    my ($name)  = map { /\Aname = "(.+)"/ } read_lines("$ROOT/$crate/Cargo.toml");
    return $name;
}

# Returns nextest's filter for a suite: the top-level modules of its name, and its crates. `smoke` has the
# modules of its name at any depth, and `core` has what is left.
sub write_filter {
    my ( $suites, $name ) = @_;
    return 'test(/(^|::)smoke::/)' if $name eq 'smoke';
    if ( $name eq 'core' ) {
        my @others = grep { !/\A(?:core|smoke)\z/ } sort keys %{$suites};
        return join ' - ', 'all()', map { '(' . write_filter( $suites, $_ ) . ')' } @others;
    }
    my @packages = map { read_package_name($_) } @{ $suites->{$name}{crates} };
    return join ' | ', "test(/^${name}::/)", map { "package(=$_)" } @packages;
}

1;
