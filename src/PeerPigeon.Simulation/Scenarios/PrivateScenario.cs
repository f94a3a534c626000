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
    private const string Record = "hidden-record", Value = "hidden-value", Whisper = "hidden-whisper";
    private const int Bystanders = 2;
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ChangeWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Answer = TimeSpan.FromSeconds(10);

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using var story = new Story(arguments, trace);
        NetworkName chosen = NetworkName.Parse(Story.Name("family"));
        NetworkKey first = NetworkKey.Create(story.Chance);
        NetworkName network = first.NameOf(chosen);
        var clear = new NothingInClear(story.World, story.Findings, network);
        var readers = new OnlyKeyHoldersRead(story.World, story.Findings, story.Ledger, network);
        story.World.Observers.Add(clear);
        story.World.Observers.Add(readers);
        foreach (string hidden in (string[])[chosen.Value, Record, Value, Whisper])
            clear.Hide(hidden);

        SimulatedPeer[] members = [.. Enumerable.Range(0, arguments.Nodes).Select(_ => Join(story, chosen.Value, first))];
        foreach (SimulatedPeer member in members)
            readers.Admit(member);
        for (var i = 0; i < Bystanders; i++)
            story.Peer("work", JoinWithin);
        SimulatedPeer[] strangers =
        [
            Join(story, chosen.Value, key: null), Join(story, network.WireName, key: null),
            Join(story, chosen.Value, NetworkKey.Create(story.Chance)),
        ];
        story.Pass(JoinWithin + Story.Settle);
        story.Talk(ChangeWithin, members);
        Speak(story, members, "first");

        // All members get the new key while the old one is still in use.
        NetworkKey second = first.Rotate(story.World.Now + ChangeWithin + Answer, story.Chance);
        Change(story, members, second);
        story.Talk(2 * ChangeWithin, members);
        Speak(story, members, "second");

        // One member is left with only the old key and is locked out.
        SimulatedPeer former = members[^1];
        members = members[..^1];
        readers.Exclude(former);
        former.Crash();
        former.GiveKey(first);
        Change(story, members, second.WithoutOld(story.World.Now));
        story.World.Later(ChangeWithin, former.Join);
        story.Talk(2 * ChangeWithin, members);
        Speak(story, members, "third");

        foreach (SimulatedPeer stranger in (SimulatedPeer[])[.. strangers, former])
        {
            story.Expect(nameof(OnlyKeyHoldersRead), !stranger.HasLink(network), $"{stranger.Id} has no key and is linked");
            stranger.Crash();
        }

        story.Calm();
        return story.Result(("searchedBytes", clear.Searched));
    }

    private static SimulatedPeer Join(Story story, string network, NetworkKey? key) => story.World.Add(
        new MeshOptions { NetworkName = network, NetworkKey = key?.ToText(), AllowGlobalFallback = false, Unlisted = true },
        story.Some(JoinWithin));

    private static void Change(Story story, SimulatedPeer[] members, NetworkKey key)
    {
        foreach (SimulatedPeer member in members)
        {
            story.World.Later(story.Some(ChangeWithin), () =>
            {
                member.Crash();
                member.GiveKey(key);
                member.Join();
            });
        }
    }

    // A record and a direct message, each from one member to another.
    private static void Speak(Story story, SimulatedPeer[] members, string time)
    {
        SimulatedPeer writer = members[0], reader = members[1];
        Task<DhtValue?>? read = null;
        Task<SentDirectMessage>? sent = null;
        string value = $"{Value} {time}";
        writer.Host.Begin(() => writer.Mesh.PutAsync(Record, new JValue(value)));
        story.Pass(Answer);
        reader.Host.Begin(() => read = reader.Mesh.GetAsync(Record));
        writer.Host.Begin(() => sent = writer.Mesh.SendDirectMessageAsync(reader.Id, new JValue($"{Whisper} {time}")));
        story.Pass(Answer);
        bool isRead = read is { IsCompletedSuccessfully: true, Result.Value: JValue { Value: string found } } && found == value;
        story.Expect("Records", isRead, $"the {time} record was not read");
        bool isAcknowledged = sent is { IsCompletedSuccessfully: true, Result.Acknowledged: true };
        story.Expect("Messages", isAcknowledged, $"the {time} direct message was not acknowledged");
    }
}
