$ProgressPreference = 'SilentlyContinue'
try { [Console]::OutputEncoding = [Text.UTF8Encoding]$false } catch {}
$kitchenReader = [IO.BinaryReader][Console]::OpenStandardInput()
function Read-KitchenFrame {
    $length = [int][Text.Encoding]::ASCII.GetString($kitchenReader.ReadBytes(10))
    $text = [Text.Encoding]::ASCII.GetString($kitchenReader.ReadBytes($length))
    if (!$length -or $text.Length -ne $length) { throw 'the input ended early' }
    , [Convert]::FromBase64String($text)
}
$kitchenCode, $kitchenVariables = [Text.Encoding]::UTF8.GetString((Read-KitchenFrame)).Split([char]0)
foreach ($kitchenPair in $kitchenVariables) {
    $kitchenPair = $kitchenPair -split '=', 2
    [Environment]::SetEnvironmentVariable($kitchenPair[0], $kitchenPair[1])
}
try { $kitchenCode = [ScriptBlock]::Create($kitchenCode) } catch {
    [Console]::Error.WriteLine('ParserError: ' + $_.Exception.InnerException.Message)
    exit 1
}
. $kitchenCode
