using System.Text.Json.Nodes;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace Fleet.RealTime.Drill;

// Replaced machines, and the mistakes of an admin. None of this excuses a loss.
internal sealed partial class Events
{
    private string Admin => _chain.Offices[0];

    // The till's database moves to the new machine, with sales that an office may or may not have booked.
    private async Task ReplaceTillAsync(string name)
    {
        await drill.ReserveAsync([Incident, name, Admin], async () =>
        {
            TestMachine old = _chain[name];
            await drill.SellAsync(name, 1);
            await old.CrashAsync(isNoticed: random.Next(2) == 0);
            drill.Log($"{name} is replaced with {Chain.JournalOf(old).ReadOutbox().Count} sales in flight");
            await _chain.ReplaceShopAsync(name, dataFrom: old);
            await AwaitAdmissionAsync(name);
        });
        await RecoverAsync([name]);
    }

    private async Task ReplaceOfficeAsync()
    {
        await drill.ReserveAsync([Incident, .. _chain.Offices], async () =>
        {
            string name = _chain.Offices[^1];
            drill.Log($"{name} dies, and is replaced");
            await _chain[name].CrashAsync(isNoticed: random.Next(2) == 0);
            await _chain.ReplaceOfficeAsync(name, _chain[Admin], LedgerConnection.Install);
        });
        await RecoverAsync(_chain.Shops);
    }

    private Task MistypePolicyAsync(string shop) => drill.ReserveAsync([Incident], async () =>
    {
        await drill.ReserveAsync([shop, Admin], async () =>
        {
            drill.Log($"the policy gets a typo, and {shop} restarts with it");
            await _operator.AdministerAsync(Admin, "policy", new() { ["policy"] = PolicyOf(Admin, "sales.{name}", "slaes.{name}") });
            Operator.Report report = await _operator.AwaitShopHealthAsync([shop], "may not publish");
            await _chain[shop].CrashAsync();
            await _operator.AdministerAsync(report, Admin, "policy", new() { ["revert"] = true });
            await _chain[shop].StartAsync();
        });
        await RecoverAsync(_chain.Shops);
    });

    // The restored admin sets a policy before it has met a member, and so without knowing the latest.
    private Task RestoreAdminAsync() => drill.ReserveAsync([Incident], async () =>
    {
        await drill.ReserveAsync([$"line of {Admin}", .. _chain.Offices], async () =>
        {
            TestMachine admin = _chain[Admin];
            await _operator.BackUpAsync(admin);
            await ChangePolicyAsync();
            await admin.CrashAsync();
            drill.Log($"{Admin} is restored from a backup, and sets a policy without a line");
            using (_chain.World.Disconnect(admin))
            {
                await IPeerPigeonMesh.RestoreAsync(_operator.BackupsOf(admin)[^1], Chain.StateOf(admin));
                await admin.StartAsync();
                await _operator.AdministerAsync(Admin, "policy", new() { ["policy"] = ExtendedPolicy() });
            }

            Operator.Report report = await _operator.AwaitMeshHealthAsync([Admin], "roster", "without knowledge of each other");
            await _operator.AdministerAsync(report, Admin, "policy", new() { ["policy"] = ExtendedPolicy() });
        });
        await RecoverAsync(_chain.Shops);
    });

    private Task RecoverAtLaptopAsync() => drill.ReserveAsync([Incident], async () =>
    {
        await drill.ReserveAsync(_chain.Offices, async () =>
        {
            (TestMachine laptop, PeerId dead, bool isForced) = (_chain[Chain.Laptop], _chain[Admin].Mesh.PeerId, random.Next(2) == 0);
            string policy = await ChangePolicyAsync();
            await _chain[Admin].CrashAsync();
            drill.Log($"{Admin} dies, and is removed {(isForced ? "by force " : "")}with the recovery key at a laptop that has been off");
            MeshRoster.Recover(Chain.StateOf(laptop), _chain.RecoveryKey, dead, lastValid: null, isForced);
            await laptop.StartAsync();
            if (isForced)
            {
                Operator.Report report = await _operator.AwaitMeshHealthAsync([Chain.Laptop], "roster", "pigeon repair");
                MeshRoster other = _chain[_chain.Offices[^1]].Mesh.Roster;
                await _chain.WaitUntilAsync(() => laptop.Mesh.Roster.GetSnapshot().Revision >= other.GetSnapshot().Revision);
                await _operator.AdministerAsync(report, Chain.Laptop, "repair", new() { ["all"] = true });
            }

            await _chain.WaitUntilAsync(() => laptop.Mesh.Roster.GetSnapshot().Members.All(member => member.PeerId != dead));
            Assert.Equal(policy, laptop.Mesh.Roster.GetSnapshot().Policy);
            await _chain.ReplaceOfficeAsync(Admin, laptop, LedgerConnection.Install);
            await _chain.WaitUntilAsync(() => _chain[_chain.Offices[^1]].Mesh.Roster.GetSnapshot().Members.Any(member => member.Name == Admin));
            await laptop.StopAsync();
        });
        await RecoverAsync(_chain.Shops);
    });

    // A wrong date at the admin would end an invitation that is still open.
    private Task AwaitAdmissionAsync(string name) => _chain[name].Mesh.Roster.WaitUntilAdmittedAsync().WaitAsync(Chain.HangGuard);

    /// <returns>The new policy, once the other office has it.</returns>
    private async Task<string> ChangePolicyAsync()
    {
        await _operator.AdministerAsync(Admin, "policy", new() { ["policy"] = ExtendedPolicy() });
        string policy = _chain[Admin].Mesh.Roster.GetSnapshot().Policy!;
        await _chain.WaitUntilAsync(() => _chain[_chain.Offices[^1]].Mesh.Roster.GetSnapshot().Policy == policy);
        return policy;
    }

    private JsonNode ExtendedPolicy() => PolicyOf(Admin, "\"sales.{name}\"", $"\"sales.{{name}}\",\"report-{random.Next()}\"");

    private JsonNode PolicyOf(string member, string text, string replacement) =>
        JsonNode.Parse(_chain[member].Mesh.Roster.GetSnapshot().Policy!.Replace(text, replacement, StringComparison.Ordinal))!;
}
