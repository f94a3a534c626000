using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>A sender and a receiver in virtual time. A method that carries a value returns what the receiver got.</summary>
internal sealed class Peers : IDisposable
{
    private static readonly To Receiver = To.Name("receiver");
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly TestWorld _world = new(seed: 1, "akka.loglevel = OFF\nakka.stdout-loglevel = OFF");
    private readonly IPeerPigeonMesh _sender;
    private readonly IPeerPigeonMesh _receiver;

    public Peers(PayloadSerializer serializer)
    {
        _sender = Add("sender", serializer);
        _receiver = Add("receiver", serializer);
        _world.WaitUntil(() => _sender.FindMembers(Receiver).Count == 1);
    }

    /// <summary>Sends a value that no peer reads, so that only the sender runs the type's code.</summary>
    public string EnqueueForNobody<T>(T value) => _world.Run(() => _sender.EnqueueAsync(To.Any, "unhandled", value, Lifetime)).MessageId;

    public T Ask<T>(string topic, T value) => Receive<T>(topic, () => _world.Run(() => _sender.AskAsync<bool>(Receiver, topic, value)));

    public T Enqueue<T>(string topic, T value) => Receive<T>(topic, () =>
    {
        EnqueuedMessage message = _world.Run(() => _sender.EnqueueAsync(Receiver, topic, value, Lifetime));
        _world.Run(() => _sender.WaitForReceiptAsync(message.MessageId), within: 2 * Lifetime);
    });

    public T? Store<T>(string name, T value)
    {
        _world.Run(() => _sender.Storage.StoreAsync(name, value, new StoreOptions { Space = DocumentSpace.Shared }));
        _world.Run(() => _sender.Storage.WaitForCopiesAsync(1, Lifetime));
        return _world.Run(() => _receiver.Storage.GetAsync<T>(name));
    }

    public void Dispose() => _world.Dispose();

    private T Receive<T>(string topic, Action send)
    {
        List<T> received = [];
        IAsyncDisposable handler = _receiver.Handle<T, bool>(topic, (value, _) =>
        {
            received.Add(value);
            return Task.FromResult(true);
        });
        try
        {
            _world.Advance(TimeSpan.FromSeconds(1));
            send();
            return received.Count == 1 ? received[0] : throw new InvalidDataException($"{received.Count} values have arrived");
        }
        finally
        {
            _world.Run(() => handler.DisposeAsync().AsTask());
        }
    }

    private IPeerPigeonMesh Add(string name, PayloadSerializer serializer) => _world.AddPeer(options =>
    {
        options.NetworkName = "corpus";
        options.AllowGlobalFallback = false;
        options.Name = name;
        options.StatePath = name;
        options.Serializer = serializer;
    }).Mesh;
}
