$ErrorActionPreference = 'Stop'
$kitchenRoot = Resolve-KitchenPath $kitchen.root
$null = [IO.Directory]::CreateDirectory($kitchenRoot)
$env:KITCHEN_CHANGES = Resolve-KitchenPath $env:KITCHEN_CHANGES
Remove-KitchenPath $env:KITCHEN_CHANGES
if ($kitchen.clean) { Remove-KitchenPath "$kitchenRoot/data" }
if ($kitchen.is_script) { Set-Location -LiteralPath $kitchenRoot }
# In a file of its own, `exit` ends only the user's code.
$kitchenFile = "$env:KITCHEN_CHANGES.ps1"
[IO.File]::WriteAllText($kitchenFile, $kitchen.code, [Text.Encoding]::UTF8)

$ErrorActionPreference = 'Continue'
# The formatter holds tables back, and would lose them at `exit`.
& $kitchenFile | Out-Default
$kitchenStatus = if ($?) { 0 } elseif ($LASTEXITCODE) { $LASTEXITCODE } else { 1 }
[IO.File]::Delete($kitchenFile)
if ([IO.File]::Exists($env:KITCHEN_CHANGES)) {
    foreach ($kitchenChange in @('') + [IO.File]::ReadAllLines($env:KITCHEN_CHANGES)) {
        [Console]::Out.WriteLine("$($kitchen.mark)$kitchenChange")
    }
}
if ($kitchenStatus) { exit $kitchenStatus }
