using PeerPigeon.Benchmarks.Ledgers;

if (args is not [var role, var connection, var setUp])
{
    await Console.Error.WriteLineAsync("This program is started by the benchmark 'wolverine' of tests/PeerPigeon.Benchmarks.");
    return 2;
}

await new WolverineClient(role, connection, Enum.Parse<LedgerSetUp>(setUp)).RunAsync();
return 0;
