using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>A network whose members each run a <see cref="SimulatedService"/>.</summary>
internal sealed class ServiceNetwork
{
    public static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(10);

    private const int GroupSize = 4, Subscribers = 8;
    private const string GroupTag = "group";

    public ServiceNetwork(ScenarioContext scenario, ServiceChecks checks, string name, int size, bool isPrivate)
    {
        Marker = $"markerOf{name}";
        string? key = isPrivate ? NetworkKey.Create(scenario.Random).ToText() : null;
        Peers = [.. Enumerable.Range(0, size).Select(index => scenario.AddPeer(name, JoinWithin, configure: options =>
        {
            options.Name = Label(index);
            options.Tags[GroupTag] = Label(index / GroupSize);
            options.StatePath = "state";
            options.SetSecrets(key);
        }))];
        Services = [.. Peers.Select((peer, index) => new SimulatedService(scenario, checks, this, peer, subscribes: index < Subscribers))];

        var clear = new NothingInClear(scenario.World, scenario.Findings, Peers[0].Home);
        clear.HideWithBase64(ServicePayload.Secret);
        if (isPrivate)
            clear.HideWithBase64(Marker);
        scenario.World.Observers.Add(clear);
    }

    /// <summary>A text that is part of every name, tag and topic that the members use.</summary>
    public string Marker { get; }

    public SimulatedPeer[] Peers { get; }

    public SimulatedService[] Services { get; }

    public To NameOf(SimulatedPeer peer) => To.Name(Label(Array.IndexOf(Peers, peer)));

    public To GroupOf(SimulatedPeer peer) => To.Tag(GroupTag, Label(Array.IndexOf(Peers, peer) / GroupSize));

    private string Label(int number) => $"{Marker}-{number}";
}
