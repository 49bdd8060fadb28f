$http = $kitchen.http
if (!$http) {
    (New-Object Net.Sockets.TcpClient $kitchen.host, ([int]$kitchen.port)).Close()
    exit 0
}
$request = [Net.WebRequest]::Create("http://$($kitchen.host):$($kitchen.port)$($http.path)")
$request.Method = $http.method
$request.Proxy = $null
$request.AllowAutoRedirect = $false
if ($http.method -in 'POST', 'PUT') { $request.ContentLength = 0 }
try { $response = $request.GetResponse() } catch [Net.WebException] {
    $response = $_.Exception.Response
    if (!$response) { throw }
}
$status = [int]$response.StatusCode
$isGood = if ($http.status) { $status -eq $http.status } else { $status -lt 400 }
if (!$isGood) { throw "status $status" }
$body = ([IO.StreamReader]$response.GetResponseStream()).ReadToEnd()
if ($body -cnotmatch "(?m)$($http.body)") { throw 'another body' }
