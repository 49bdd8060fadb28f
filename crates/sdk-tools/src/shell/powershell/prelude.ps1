# Replaces $env:NAME and ${env:NAME}, and evaluates nothing else.
function Expand-KitchenText([string]$Text) {
    [regex]::Replace($Text, '(?i)\$env:(?<name>\w+)|\$\{env:(?<name>[^}]+)\}', {
        $value = [Environment]::GetEnvironmentVariable($args[0].Groups['name'].Value)
        if (!$value) { throw "$($args[0].Value) is not set on the machine" }
        $value
    })
}

# The absolute path, which need not exist. With -Long, .NET takes it beyond 260 characters.
function Resolve-KitchenPath([string]$Path, [switch]$Long) {
    if ($Path.Contains('$')) { $Path = Expand-KitchenText $Path }
    $Path = $ExecutionContext.SessionState.Path.GetUnresolvedProviderPathFromPSPath($Path)
    if ($Long -and $Path -match '^[a-z]:\\') {
        # .NET before 4.6.2 refuses this form.
        try { $Path = [IO.Path]::GetFullPath('\\?\' + $Path) } catch {}
    }
    $Path
}

function Remove-KitchenPath([string]$Path) {
    $Path = Resolve-KitchenPath $Path -Long
    if (Test-Path -LiteralPath $Path) { Remove-Item -LiteralPath $Path -Recurse -Force -ErrorAction Stop }
}
