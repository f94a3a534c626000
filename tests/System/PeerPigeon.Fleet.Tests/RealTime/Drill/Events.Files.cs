using PeerPigeon.TestKit;

namespace Fleet.RealTime.Drill;

// Damage to the mesh's state directory. The outbox still has every sale that is not booked, so none of this excuses a loss.
internal sealed partial class Events
{
    private async Task DamageDatabaseAsync(string name)
    {
        await ReserveMachineAndLineAsync(name, async machine =>
        {
            await CollectSalesAsync(name, machine.StopAsync);
            string damage = OneOf<Func<string, string>>([OverwriteTablePage, OverwriteHeader, Truncate, Delete])(FileOf(machine, "documents.db"));
            drill.Log($"documents.db of {name} {damage}");
            await machine.StartAsync();

            await _operator.ClearLossesAsync(await _operator.AwaitMeshHealthAsync([name], "storage", "damaged: "));
        });
        await RecoverAsync(ShopsOf(name));
    }

    private async Task DamageRosterAsync(string name)
    {
        await ReserveMachineAndLineAsync(name, async machine =>
        {
            await CollectSalesAsync(name, () => machine.CrashAsync());
            string roster = FileOf(machine, "roster.log");
            Overwrite(roster, (long)(random.NextDouble() * (new FileInfo(roster).Length - 16)), 16);
            drill.Log($"roster.log of {name} is damaged");
            await machine.StartAsync();

            Operator.Report report = await _operator.AwaitLogAsync(name, "is fetched from other members");
            await _operator.RemedyAsync(report, "wait for the roster", () => machine.Mesh.Roster.WaitUntilAdmittedAsync().WaitAsync(Chain.HangGuard));
        });
        await RecoverAsync(ShopsOf(name));
    }

    // The backup has sales that were booked since, and lacks some that are waiting now.
    private async Task DestroyKeysAsync(string name)
    {
        await ReserveMachineAndLineAsync(name, async machine =>
        {
            await CollectSalesAsync(name, () => _operator.BackUpAsync(machine));
            drill.Log($"{name} has a new backup");
            await OutageAsync();
            await CollectSalesAsync(name, () => machine.CrashAsync());
            string file = OneOf(["peer.json", "network.json"]);
            Overwrite(FileOf(machine, file), offset: 0, length: 64);
            drill.Log($"{file} of {name} is destroyed");

            Operator.Report report = await _operator.FailToStartAsync(name, file);
            await _operator.RestoreAsync(report, OneOf(_operator.BackupsOf(machine)));
        });
        await RecoverAsync(ShopsOf(name));
    }

    private Task ReserveMachineAndLineAsync(string name, Func<TestMachine, Task> action) =>
        drill.ReserveAsync([name, $"line of {name}"], () => action(_chain[name]));

    // Does something while sales wait in the queue of a shop. An office keeps working until then.
    private async Task CollectSalesAsync(string name, Func<Task> then)
    {
        using IDisposable? outage = _chain.Shops.Contains(name) ? _chain.World.Disconnect(_chain[name]) : null;
        if (outage is not null)
            await drill.SellAsync(name, 2);
        await then();
    }

    private static string FileOf(TestMachine machine, string name) => Path.Combine(Chain.StateOf(machine), name);

    // A free page could be overwritten without any effect.
    private string OverwriteTablePage(string path)
    {
        Database database = new(path);
        int size = database.Query("PRAGMA page_size", row => row.GetInt32(0))[0];
        (string table, long page) = OneOf(
            database.Query("SELECT name, rootpage FROM sqlite_schema WHERE rootpage > 0 ORDER BY name", row => (row.GetString(0), row.GetInt64(1))));
        Overwrite(path, (page - 1) * size, size);
        return $"has a bad block in {table}";
    }

    private string OverwriteHeader(string path)
    {
        Overwrite(path, offset: 0, length: 512);
        return "has a bad first sector";
    }

    private static string Truncate(string path)
    {
        using FileStream file = File.OpenWrite(path);
        file.SetLength(file.Length / 2);
        return "is truncated";
    }

    private static string Delete(string path)
    {
        // The reserve is created by the first write. Without it, a missing database is that of a new peer.
        if (!File.Exists($"{path}.reserve"))
            return Truncate(path);
        File.Delete(path);
        return "is deleted";
    }

    private void Overwrite(string path, long offset, int length)
    {
        byte[] noise = new byte[length];
        random.NextBytes(noise);
        using FileStream file = File.OpenWrite(path);
        file.Position = offset;
        file.Write(noise);
    }
}
