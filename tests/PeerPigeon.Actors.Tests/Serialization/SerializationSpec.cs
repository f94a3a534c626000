using System.Text;
using System.Text.Json;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Two members that pass values through every API.</summary>
public abstract class SerializationSpec(string settings = "") : MessagingSpec(settings)
{
    protected static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private static readonly JsonSerializerOptions SnakeCase = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
    private int _names;

    protected TestPeer Sender { get; private set; } = null!;

    protected TestPeer Receiver { get; private set; } = null!;

    protected static PayloadSerializer Named(string name) => name switch
    {
        "newtonsoft" => PayloadSerializer.NewtonsoftJson,
        "web" => PayloadSerializer.SystemTextJson(),
        "snake" => PayloadSerializer.SystemTextJson(SnakeCase),
        "plain" => PayloadSerializer.PlainSystemTextJson(SnakeCase),
        "raw" => PayloadSerializer.Raw,
        _ => new CustomSerializer(prefix: name == "binary" ? "\u0001" : ""),
    };

    protected void Start(string serializer)
    {
        Sender = Add("sender", mesh => (mesh.StatePath, mesh.Serializer) = ("disk", Named(serializer)));
        Receiver = Add("receiver", mesh => (mesh.StatePath, mesh.Serializer) = ("disk", Named(serializer)));
        Pass(5);
    }

    /// <summary>Returns the value as a direct message, a record, a document and a watched document deliver it.</summary>
    protected T?[] ThroughJsonApis<T>(object? value)
    {
        string name = $"v{_names++}";
        MeshMessage? direct = null;
        Receiver.Mesh.MessageReceived += (_, message) => direct ??= message;
        World.Run(() => Sender.Mesh.SendDirectMessageAsync(Receiver.Id, value));
        World.Run(() => Sender.Mesh.Dht.PutAsync(name, value));
        World.Run(() => Sender.Mesh.Storage.StoreAsync(name, value, Shared));
        DocumentChange watched = World.Run(async () =>
        {
            await using IAsyncEnumerator<DocumentChange> changes = Receiver.Mesh.Storage.SubscribeAsync(name).GetAsyncEnumerator();
            await changes.MoveNextAsync();
            return changes.Current;
        });
        return
        [
            direct!.GetContent<T>(), World.Run(() => Receiver.Mesh.Dht.GetAsync<T>(name)), World.Run(() => Receiver.Mesh.Storage.GetAsync<T>(name)),
            watched.Document!.GetValue<T>(),
        ];
    }

    /// <summary>Also returns the value as a request, a durable message, a reply and a topic deliver it.</summary>
    protected T?[] ThroughAllApis<T>(object? value)
    {
        string topic = $"v{_names++}";
        List<T> seen = [];
        IAsyncDisposable handler = Receiver.Mesh.Handle<T, T>(topic, (request, _) =>
        {
            seen.Add(request);
            return Task.FromResult(request);
        });
        List<TopicMessage<T>> published = Subscribe<T>(Receiver, $"{topic}.all");
        Pass(3);
        T reply = World.Run(() => Sender.Mesh.AskAsync<T>(Receiver.Id, topic, value));
        EnqueuedMessage durable = World.Run(() => Sender.Mesh.EnqueueAsync(Receiver.Id, topic, value, TimeSpan.FromHours(1)));
        World.Run(() => Sender.Mesh.WaitForReceiptAsync(durable.MessageId));
        World.Run(() => Sender.Mesh.PublishAsync($"{topic}.all", value));
        World.Run(() => handler.DisposeAsync().AsTask());
        World.WaitUntil(() => published.Count == 1);
        return [seen[0], seen[1], reply, published[0].Value, .. ThroughJsonApis<T>(value)];
    }

    /// <summary>An application's own serializer. With a prefix, its output is not JSON.</summary>
    private sealed class CustomSerializer(string prefix) : PayloadSerializer
    {
        public override ReadOnlyMemory<byte> Serialize(object? value) => Encoding.UTF8.GetBytes(prefix + JsonSerializer.Serialize(value, SnakeCase));

        public override T Deserialize<T>(ReadOnlyMemory<byte> payload) => JsonSerializer.Deserialize<T>(payload.Span[prefix.Length..], SnakeCase)!;
    }
}
