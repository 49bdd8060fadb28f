$http = $kitchen.http
if (!$http) {
    (New-Object Net.Sockets.TcpClient $kitchen.host, ([int]$kitchen.port)).Close()
    exit 0
}
if ($http.curl) {
    # Windows PowerShell cannot trust a certificate for a single request.
    $arguments = @($http.curl) + '--ssl-no-revoke'
    $configuration = if ($env:KITCHEN_AUTHORIZATION) { "header = `"Authorization: $env:KITCHEN_AUTHORIZATION`"" }
    $authorities = [IO.Path]::GetTempFileName()
    try {
        if ($env:KITCHEN_AUTHORITIES) {
            [IO.File]::WriteAllText($authorities, $env:KITCHEN_AUTHORITIES)
            $arguments += '--cacert', $authorities
        }
        $lines = @("$configuration" | curl.exe -K - @arguments)
    } finally { [IO.File]::Delete($authorities) }
    if ($LASTEXITCODE) { exit $LASTEXITCODE }
    $status = [int]$lines[-1]
    $body = ($lines | Select-Object -SkipLast 1) -join "`n"
} else {
    $request = [Net.WebRequest]::Create($http.url)
    $request.Method = $http.method
    $request.Proxy = $null
    $request.AllowAutoRedirect = $false
    if ($env:KITCHEN_AUTHORIZATION) { $request.Headers['Authorization'] = $env:KITCHEN_AUTHORIZATION }
    if ($http.method -in 'POST', 'PUT') { $request.ContentLength = 0 }
    try { $response = $request.GetResponse() } catch [Net.WebException] {
        $response = $_.Exception.Response
        if (!$response) { throw }
    }
    $status = [int]$response.StatusCode
    $body = ([IO.StreamReader]$response.GetResponseStream()).ReadToEnd()
}
$isGood = if ($http.status) { $status -eq $http.status } else { $status -lt 400 }
if (!$isGood) { throw "status $status" }
if ($body -cnotmatch "(?m)$($http.body)") { throw 'another body' }
