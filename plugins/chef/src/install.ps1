foreach ($pattern in @($kitchen.root, $kitchen.other_root) -ne '') {
    $roots = if ($pattern.Contains('*')) { Convert-Path (Expand-KitchenText $pattern) -ErrorAction SilentlyContinue } else { Resolve-KitchenPath $pattern }
    foreach ($root in $roots) {
        if ($kitchen.strategy -eq 'always' -or !(Test-Path -LiteralPath "$root/bin")) { continue }
        $installed = Get-Content -LiteralPath "$root/version-manifest.txt" -TotalCount 1 -ErrorAction SilentlyContinue
        if ($kitchen.strategy -eq 'once' -or "$installed." -like "* $($kitchen.version)[.+-]*") {
            "$($kitchen.product) is installed already"
            exit 0
        }
    }
}

# Before Windows Server 2019, TLS 1.2 is off.
[Net.ServicePointManager]::SecurityProtocol = [Net.ServicePointManager]::SecurityProtocol -bor 3072
$web = New-Object Net.WebClient
$proxy = if ($env:https_proxy) { $env:https_proxy } else { $env:http_proxy }
if ($proxy) { $web.Proxy = New-Object Net.WebProxy $proxy, $true }

# The query of an address is never shown: it may contain a licence key.
function Invoke-Download([string]$Url, [ScriptBlock]$Action) {
    try { & $Action } catch { throw "download of $($Url.Split('?')[0]) failed: $($_.Exception.GetBaseException().Message)" }
}

if (!$kitchen.package_url) {
    $script = Invoke-Download $kitchen.script_url { $web.DownloadString($kitchen.script_url) }
    $null = . ([ScriptBlock]::Create($script))
    $options = @{ project = $kitchen.product; channel = $kitchen.channel; version = $kitchen.version }
    if ($kitchen.architecture) { $options.architecture = $kitchen.architecture }
    Install-Project @options
    exit 0
}
$package = Resolve-KitchenPath "$($kitchen.scratch)/kitchen-install.msi"
Invoke-Download $kitchen.package_url { $web.DownloadFile($kitchen.package_url, $package) }
if ($kitchen.checksum -and (Get-FileHash -LiteralPath $package -Algorithm SHA256).Hash -ne $kitchen.checksum) {
    throw "$($kitchen.package_url.Split('?')[0]) does not have the checksum $($kitchen.checksum)"
}
$code = (Start-Process msiexec -ArgumentList "/qn /norestart /i `"$package`"" -Wait -PassThru).ExitCode
# 3010 is success that asks for a reboot.
if ($code -notin 0, 3010) { throw "msiexec: exit code $code" }
