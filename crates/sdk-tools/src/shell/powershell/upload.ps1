# Prints 1 for each file that differs, otherwise 0. Then reads the content of those that differ.
$root = Resolve-KitchenPath $kitchen.root -Long
$slash = [IO.Path]::DirectorySeparatorChar
$null = [IO.Directory]::CreateDirectory($root)
foreach ($name in $kitchen.directories) {
    $null = [IO.Directory]::CreateDirectory([IO.Path]::Combine($root, $name.Replace([char]'/', $slash)))
}

$sha = [Security.Cryptography.SHA256]::Create()
$answer = New-Object Text.StringBuilder
$wanted = foreach ($file in $kitchen.files) {
    $file.name = [IO.Path]::Combine($root, $file.name.Replace([char]'/', $slash))
    $differs = $true
    if ([IO.File]::Exists($file.name)) {
        $stream = [IO.File]::Open($file.name, 'Open', 'Read', 'ReadWrite')
        $differs = [Convert]::ToBase64String($sha.ComputeHash($stream)) -cne $file.hash
        $stream.Close()
    }
    $null = $answer.Append([int]$differs)
    if ($differs) { $file }
}
$bytes = [Text.Encoding]::ASCII.GetBytes("$answer`n")
[Console]::OpenStandardOutput().Write($bytes, 0, $bytes.Length)

$buffer = New-Object byte[] 65536
$content = [IO.Stream]::Null
foreach ($file in $wanted) {
    if ([IO.File]::Exists($file.name)) { [IO.File]::SetAttributes($file.name, 'Normal') }
    $stream = [IO.File]::Create($file.name)
    for ([long]$left = $file.size; $left -gt 0; $left -= $count) {
        $count = $content.Read($buffer, 0, [Math]::Min($left, [long]$buffer.Length))
        $stream.Write($buffer, 0, $count)
        if (!$count) {
            $frame = New-Object IO.MemoryStream (, (Read-KitchenFrame))
            $content = New-Object IO.Compression.GZipStream $frame, ([IO.Compression.CompressionMode]::Decompress)
        }
    }
    $stream.Close()
}
