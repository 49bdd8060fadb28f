# Runs $kitchenCode so that a program that fails ends it. No setting of Windows PowerShell does that,
# so a check is inserted after each statement that PowerShell's parser finds.
$ErrorActionPreference = 'Stop'
. (& {
    $isStatement = {
        $args[0].GetType().Name -in 'PipelineAst', 'PipelineChainAst', 'AssignmentStatementAst' -and
            $args[0].Parent.GetType().Name -in 'NamedBlockAst', 'StatementBlockAst'
    }
    # Such as `Test-Path a` or `$a -eq 1`, unless the code around it uses the answer.
    function Test-Assertion($statement) {
        for ($outer = $statement; $outer; $outer = $outer.Parent) {
            if ($outer.GetType().Name -match 'Expression|Function|Assignment|Chain') { return $false }
        }
        $last = $statement.PipelineElements[-1]
        if ($last.GetType().Name -eq 'CommandAst') { return $last.GetCommandName() -like 'Test-*' }
        "$($last.Expression.TokenKind)" -notmatch 'PlusPlus|MinusMinus'
    }
    # The first word tells the kitchen that this is a mistake in the code, which is never an expected failure.
    try { $parsed = [ScriptBlock]::Create($kitchenCode) } catch {
        [Console]::Error.WriteLine('ParserError: ' + $_.Exception.InnerException.Message)
        exit 1
    }
    $insertions = foreach ($statement in $parsed.Ast.FindAll($isStatement, $true)) {
        $end = ''
        if ($kitchenFalseFails -and (Test-Assertion $statement)) {
            $end += ' | ForEach-Object { $_; if ($_ -is [bool] -and !$_) { exit 1 } }'
        }
        # With this variable, the author has chosen how programs fail.
        if ($kitchenCode -notmatch 'LASTEXITCODE') {
            @{ at = $statement.Extent.StartOffset; text = '$global:LASTEXITCODE = 0; ' }
            $end += '; if (!$? -and $global:LASTEXITCODE) { exit $global:LASTEXITCODE }'
        }
        @{ at = $statement.Extent.EndOffset; text = $end }
    }
    $code = $kitchenCode
    foreach ($insertion in $insertions | Sort-Object { $_.at } -Descending) {
        $code = $code.Insert($insertion.at, $insertion.text)
    }
    [ScriptBlock]::Create($code + $kitchenEnding)
})
