$file = Resolve-KitchenPath $kitchen.file
$null = [IO.Directory]::CreateDirectory((Split-Path $file))
[IO.File]::WriteAllText($file, $kitchen.list)
if ($null -ne $kitchen.entries) {
    $file = Resolve-KitchenPath '$env:SystemRoot\System32\drivers\etc\hosts'
    $old = if ([IO.File]::Exists($file)) { [IO.File]::ReadAllText($file) } else { '' }
    $rest = ($old -replace '(?ms)^# BEGIN kitchen\r?$.*?^# END kitchen\r?$').TrimEnd()
    $new = $rest + "`n# BEGIN kitchen`n$($kitchen.entries)# END kitchen`n".Replace("`n", "`r`n")
    if ($new -cne $old) { [IO.File]::WriteAllText($file, $new) }
}
