using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// Scenario in which a private network rotates its key while members restart, and outsiders try to join with its name, its wire name or an old key.
/// </summary>
internal static class PrivateScenario
{
    private const string Record = "hidden-record", Value = "hidden-value", DirectText = "hidden-whisper";
    private const int Bystanders = 2;
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ChangeWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var scenario = new ScenarioContext(arguments, trace);
        NetworkName chosen = NetworkName.Parse(ScenarioContext.Name("family"));
        NetworkKey first = NetworkKey.Create(scenario.Random);
        NetworkName network = first.NameOf(chosen);
        NothingInClear clear = scenario.Watch(new NothingInClear(scenario.World, scenario.Findings, network));
        OnlyKeyHoldersRead readers = scenario.Watch(new OnlyKeyHoldersRead(scenario.World, scenario.Findings, scenario.Ledger, network));
        foreach (string hidden in (string[])[chosen.Value, Record, Value, DirectText])
            clear.Hide(hidden);

        SimulatedPeer[] members = [.. Enumerable.Range(0, arguments.Nodes).Select(_ => Join(scenario, chosen.Value, first))];
        foreach (SimulatedPeer member in members)
            readers.Admit(member);
        scenario.AddPeers(Bystanders, "work", JoinWithin);
        SimulatedPeer[] outsiders =
        [
            Join(scenario, chosen.Value, key: null), Join(scenario, network.WireName, key: null),
            Join(scenario, chosen.Value, NetworkKey.Create(scenario.Random)),
        ];
        scenario.Advance(JoinWithin + ScenarioContext.RecoveryTime);
        scenario.AdvanceWithTraffic(ChangeWithin, members);
        CheckRecordAndMessage(scenario, members, "first");

        // All members get the new key while the old one is still in use.
        NetworkKey second = first.Rotate(scenario.World.Now + ChangeWithin + CallTimeout, scenario.Random);
        Change(scenario, members, second);
        scenario.AdvanceWithTraffic(2 * ChangeWithin, members);
        CheckRecordAndMessage(scenario, members, "second");

        // One member is left with only the old key and is locked out.
        SimulatedPeer former = members[^1];
        members = members[..^1];
        readers.Exclude(former);
        former.Crash();
        former.SetNetworkKey(first);
        Change(scenario, members, second.WithoutOld(scenario.World.Now));
        scenario.World.Later(ChangeWithin, former.Join);
        scenario.AdvanceWithTraffic(2 * ChangeWithin, members);
        CheckRecordAndMessage(scenario, members, "third");

        foreach (SimulatedPeer outsider in (SimulatedPeer[])[.. outsiders, former])
        {
            scenario.Expect(nameof(OnlyKeyHoldersRead), !outsider.HasLink(network), $"{outsider.Id} has no key and is linked");
            outsider.Crash();
        }

        scenario.CheckRecovery();
        return scenario.Result(("searchedBytes", clear.Searched));
    }

    private static SimulatedPeer Join(ScenarioContext scenario, string network, NetworkKey? key) => scenario.World.Add(
        new MeshOptions { NetworkName = network, AllowGlobalFallback = false, Unlisted = true }.SetSecrets(key?.ToText()),
        scenario.RandomDelay(JoinWithin));

    private static void Change(ScenarioContext scenario, SimulatedPeer[] members, NetworkKey key)
    {
        foreach (SimulatedPeer member in members)
        {
            scenario.World.Later(scenario.RandomDelay(ChangeWithin), () =>
            {
                member.Crash();
                member.SetNetworkKey(key);
                member.Join();
            });
        }
    }

    // A record and a direct message, each from one member to another.
    private static void CheckRecordAndMessage(ScenarioContext scenario, SimulatedPeer[] members, string time)
    {
        SimulatedPeer writer = members[0], reader = members[1];
        Task<DhtValue?>? read = null;
        Task<SentDirectMessage>? sent = null;
        string value = $"{Value} {time}";
        writer.Host.Begin(() => writer.Mesh.PutAsync(Record, new JValue(value)));
        scenario.Advance(CallTimeout);
        reader.Host.Begin(() => read = reader.Mesh.GetAsync(Record));
        writer.Host.Begin(() => sent = writer.Mesh.SendDirectMessageAsync(reader.Id, new JValue($"{DirectText} {time}")));
        scenario.Advance(CallTimeout);
        bool isRead = read is { IsCompletedSuccessfully: true, Result.Value: JValue { Value: string found } } && found == value;
        scenario.Expect("Records", isRead, $"the {time} record was not read");
        bool isAcknowledged = sent is { IsCompletedSuccessfully: true, Result.Acknowledged: true };
        scenario.Expect("Messages", isAcknowledged, $"the {time} direct message was not acknowledged");
    }
}
