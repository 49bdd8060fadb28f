# The shell may be older than the installation.
$env:PATH += [IO.Path]::PathSeparator + [Environment]::GetEnvironmentVariable('PATH', 'Machine')
foreach ($candidate in $kitchen.candidates) {
    $text = Expand-KitchenText $candidate
    $path = if ($text.Contains('*')) {
        # The directory above `bin` of a Habitat package is the time of the release.
        Get-Item -Path $text -ErrorAction SilentlyContinue |
            Sort-Object { $_.Directory.Parent.Name } | Select-Object -Last 1 -ExpandProperty FullName
    } elseif (Get-Command $text -ErrorAction SilentlyContinue) {
        $text
    }
    if ($path) {
        "found $path"
        break
    }
}
exit 0
