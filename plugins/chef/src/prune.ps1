$root = Resolve-KitchenPath $kitchen.root -Long
$kept = @{}
foreach ($name in [IO.File]::ReadAllLines([IO.Path]::Combine($root, $kitchen.list))) { $kept[$name] = $true }
function Remove-Unlisted($Path, $Name) {
    if ([IO.Directory]::Exists($Path)) {
        $directory = [IO.DirectoryInfo]$Path
        if ($directory.Attributes -band [IO.FileAttributes]::ReparsePoint) { return }
        foreach ($item in $directory.GetFileSystemInfos()) { Remove-Unlisted $item.FullName "$Name/$($item.Name)" }
        if ($Name -ne 'cookbooks' -and !$kept[$Name] -and !$directory.GetFileSystemInfos()) { $directory.Delete() }
    } elseif (!$kept[$Name]) {
        [IO.File]::Delete($Path)
    }
}
foreach ($name in $kitchen.managed) { Remove-Unlisted ([IO.Path]::Combine($root, $name)) $name }
foreach ($name in $kitchen.gone) { Remove-KitchenPath "$($kitchen.root)/nodes/$name.json" }
