# The new rules come before the old ones go, so that a cut that stays has no gap.
$old = @(Get-NetFirewallRule -Group banquet-links -ErrorAction SilentlyContinue)
if ($kitchen.cut) {
    $off = Get-NetFirewallProfile -PolicyStore ActiveStore | Where-Object { "$($_.Enabled)" -ne 'True' }
    if ($off) {
        throw "it is off ($($off.Name)). Run 'Set-NetFirewallProfile -All -Enabled True' in the converge"
    }
    foreach ($direction in 'Inbound', 'Outbound') {
        $null = New-NetFirewallRule -Group banquet-links -DisplayName 'kitchen partition' `
            -Direction $direction -Action Block -RemoteAddress $kitchen.cut
    }
}
foreach ($rule in $old) { Remove-NetFirewallRule -Name $rule.Name }
exit 0
