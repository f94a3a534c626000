using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>A member of a simulated managed network, with an application that receives everything and reports it to the checkers.</summary>
internal sealed class ManagedMember
{
    public static readonly string[] Buckets = ["config", "vault", "stock"];

    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(3);

    private readonly RosterCheckers _checkers;

    public ManagedMember(SimulatedWorld world, RosterCheckers checkers, MeshOptions options)
    {
        _checkers = checkers;
        Name = options.Name!;
        Peer = world.AddStopped(options);
        Peer.Restarted += Start;
    }

    public string Name { get; }

    public SimulatedPeer Peer { get; }

    public ServiceProcess Process { get; private set; } = null!;

    /// <summary>Whether it has been given the role admin.</summary>
    public bool IsAdmin { get; set; }

    /// <summary>Whether it stays off.</summary>
    public bool IsRetired { get; set; }

    public bool IsRogue => Peer.IgnoresRules;

    /// <summary>The roster and keys of its latest run.</summary>
    public ManagedNetwork Network => Peer.Mesh.View.Managed!;

    /// <summary>The numbers of the messages and documents that its application has received.</summary>
    public SortedSet<int> Received { get; } = [];

    private SimulatedWorld World => Peer.World;

    /// <summary>Whether it runs and knows that an admin has removed another member.</summary>
    public bool KnowsRemovalOf(ManagedMember other) => Peer.IsRunning && Network.Roster.RemovalOf(other.Peer.Id) is not null;

    /// <returns>The error; null if the call has succeeded.</returns>
    public MeshException? Try(Func<IPeerPigeonMesh, Task> call)
    {
        try
        {
            Require(call);
            return null;
        }
        catch (MeshException error)
        {
            return error;
        }
    }

    /// <summary>Runs a call that has to succeed.</summary>
    public void Require(Func<IPeerPigeonMesh, Task> call) => World.Runtime.Run(() => call(Process.Mesh), CallTimeout);

    /// <inheritdoc cref="Require" />
    public T Require<T>(Func<IPeerPigeonMesh, Task<T>> call) => World.Runtime.Run(() => call(Process.Mesh), CallTimeout);

    /// <summary>Starts a call whose outcome only the checkers judge.</summary>
    public void Begin(Func<IPeerPigeonMesh, Task> call)
    {
        IPeerPigeonMesh mesh = Process.Mesh;
        World.After(TimeSpan.Zero, () => _ = RunAsync());
        World.Settle();

        async Task RunAsync()
        {
            try
            {
                await call(mesh);
            }
            catch (MeshException)
            {
                // Refusals and unreachable members are part of the scenario.
            }
        }
    }

    public void Log(string step) => World.Trace.Add(World.Now, "step", Peer.IdText, ("member", Name), ("step", step));

    public override string ToString() => Name;

    private void Start()
    {
        ServiceProcess process = Process = new(Peer);
        process.Mesh.MessageReceived += (_, message) => OnReceived(process, int.Parse((string)message.Content!, provider: null), message.From);
        Begin(mesh =>
        {
            mesh.Handle<int, bool>("ask.>", (number, request, _) => Task.FromResult(OnReceived(process, number, request.From)));
            return ReadTopicsAsync(process);
        });
        foreach (string bucket in Buckets)
            Begin(_ => ReadBucketAsync(process, bucket));
    }

    private async Task ReadTopicsAsync(ServiceProcess process)
    {
        await foreach (TopicMessage<int> message in process.Mesh.SubscribeAsync<int>("news.>", new ReceiveOptions { AcceptDurable = true }))
            OnReceived(process, message.Value, message.From);
    }

    private async Task ReadBucketAsync(ServiceProcess process, string bucket)
    {
        await foreach (DocumentChange change in process.Mesh.Storage.Bucket(bucket).SubscribeAsync())
        {
            if (change.Document is { } document)
                OnReceived(process, (int)document.Value, from: null);
        }
    }

    private bool OnReceived(ServiceProcess process, int number, PeerId? from)
    {
        if (process.IsAlive && Received.Add(number))
            _checkers.OnReceived(this, number, from);
        return true;
    }
}
