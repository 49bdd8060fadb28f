if (-not (Get-LocalUser -Name $name -ErrorAction SilentlyContinue)) {
    # Test projects have passwords that the default policy of Windows Server refuses.
    $policy = [IO.Path]::GetTempFileName()
    secedit.exe /export /cfg $policy /areas SECURITYPOLICY
    $rules = (Get-Content $policy) -replace '^PasswordComplexity\s*=.*', 'PasswordComplexity = 0'
    Set-Content $policy $rules -Encoding Unicode
    secedit.exe /configure /db "$policy.sdb" /cfg $policy /areas SECURITYPOLICY
    Remove-Item $policy, "$policy.sdb" -ErrorAction SilentlyContinue
    $secure = ConvertTo-SecureString $password -AsPlainText -Force
    New-LocalUser -Name $name -Password $secure -PasswordNeverExpires
    # The name of the group Administrators depends on the language.
    Add-LocalGroupMember -SID S-1-5-32-544 -Member $name
}
# Otherwise only the built-in Administrator has its rights in a remote session.
Set-ItemProperty HKLM:\Software\Microsoft\Windows\CurrentVersion\Policies\System LocalAccountTokenFilterPolicy 1 -Type DWord
