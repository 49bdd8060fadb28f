# Prints lines of a letter and Base64: D and F with the path of a directory or file, C with content.
$out = [IO.StreamWriter][IO.BufferedStream][Console]::OpenStandardOutput()
$buffer = New-Object byte[] 45000
function Send-Item($Path, $Name) {
    $encoded = [Convert]::ToBase64String([Text.Encoding]::UTF8.GetBytes($Name))
    if ([IO.Directory]::Exists($Path)) {
        $out.WriteLine("D$encoded")
        foreach ($item in ([IO.DirectoryInfo]$Path).GetFileSystemInfos()) {
            # A link can lead in a circle.
            if ($item.Attributes -band [IO.FileAttributes]::ReparsePoint) { continue }
            Send-Item $item.FullName "$Name/$($item.Name)"
        }
        return
    }
    if (![IO.File]::Exists($Path)) { throw 'no such file or directory' }
    # A service may still have its log open.
    $stream = [IO.File]::Open($Path, 'Open', 'Read', 'ReadWrite, Delete')
    $out.WriteLine("F$encoded")
    while ($count = $stream.Read($buffer, 0, $buffer.Length)) {
        $out.WriteLine('C' + [Convert]::ToBase64String($buffer, 0, $count))
    }
    $stream.Close()
}
Send-Item (Resolve-KitchenPath $kitchen.path -Long) ''
$out.Flush()
