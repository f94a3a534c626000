using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;

namespace PeerPigeon.Actors.Tests;

/// <summary>Protobuf's own generated classes stand for those of an application.</summary>
public sealed class ProtobufTests : SerializationSpec
{
    [Theory, InlineData("newtonsoft"), InlineData("web")]
    public void Message_that_JSON_would_change_is_refused_with_the_remedy(string serializer)
    {
        Start(serializer);
        (object Value, string Cause)[] damaged =
        [
            (Value.ForNumber(999), "the oneof Kind"),
            (new Struct { Fields = { ["card"] = Value.ForString("visa") } }, "the oneof Kind"),
            (new Envelope([Value.ForBool(true)]), "the oneof Kind"),
            (new DescriptorProto.Types.ReservedRange { End = 7 }, "the optional field Start"),
            (new BytesValue { Value = ByteString.CopyFromUtf8("pdf") }, "the bytes field Value"),
            (Any.Pack(new Duration { Seconds = 1 }), "the bytes field Value"),
        ];

        // A value of the same type that arrives intact must not excuse later ones.
        World.Run(() => Sender.Mesh.PublishAsync("payments", Value.ForList()));

        Assert.All(damaged, message =>
        {
            AssertRefused(() => Sender.Mesh.EnqueueAsync(Receiver.Id, "payments", message.Value, TimeSpan.FromHours(1)), message.Cause);
            AssertRefused(() => Sender.Mesh.Storage.StoreAsync("payment", message.Value), message.Cause);
        });
    }

    [Theory, InlineData("newtonsoft"), InlineData("web")]
    public void Message_that_arrives_intact_is_sent(string serializer)
    {
        Start(serializer);

        AssertArrives(new Timestamp { Seconds = 1_800_000_000, Nanos = 5 });
        AssertArrives(new FieldMask { Paths = { "price", "name" } });
        AssertArrives(new DescriptorProto.Types.ReservedRange { Start = 0, End = 7 });
    }

    private void AssertArrives<T>(T message) where T : IMessage =>
        Assert.All(ThroughAllApis<T>(message), copy => Assert.Equal(message.ToByteArray(), copy!.ToByteArray()));

    private void AssertRefused(Func<Task> send, string cause)
    {
        MeshException refusal = Assert.Throws<MeshException>(() => World.Run(send));

        Assert.Equal(MeshErrors.BadContent, refusal.Code);
        Assert.Contains($"has {cause}; send it as the whole value, with the ProtobufSerializer", refusal.Message, StringComparison.Ordinal);
    }

    private sealed record Envelope(object[] Items);
}
