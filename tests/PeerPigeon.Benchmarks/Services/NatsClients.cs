using System.Buffers;
using NATS.Client.Core;
using NATS.Net;
using PeerPigeon.Actors;

namespace PeerPigeon.Benchmarks;

/// <summary>Creates clients of a <see cref="NatsServer"/>.</summary>
internal static class NatsClients
{
    // The defaults of a few seconds fail on a busy machine.
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

    /// <param name="url">The server. With the scheme <c>tls</c>, its self-signed certificate is accepted.</param>
    /// <param name="usesNewtonsoft">Whether PeerPigeon's default serializer replaces System.Text.Json.</param>
    public static NatsClient Create(string url, bool usesNewtonsoft) => new(new NatsOpts
    {
        Url = url,
        ConnectTimeout = HangGuard,
        RequestTimeout = HangGuard,
        CommandTimeout = HangGuard,
        TlsOpts = new() { InsecureSkipVerify = url.StartsWith("tls:", StringComparison.Ordinal) },
        SerializerRegistry = usesNewtonsoft ? new Registry() : NatsClientDefaultSerializerRegistry.Default,
    });

    private sealed class Registry : INatsSerializerRegistry
    {
        public INatsSerialize<T> GetSerializer<T>() => Serializer<T>.Instance;

        public INatsDeserialize<T> GetDeserializer<T>() => Serializer<T>.Instance;
    }

    private sealed class Serializer<T> : INatsSerialize<T>, INatsDeserialize<T>
    {
        public static readonly Serializer<T> Instance = new();

        public void Serialize(IBufferWriter<byte> bufferWriter, T value) =>
            bufferWriter.Write(PayloadSerializer.NewtonsoftJson.Serialize(value).Span);

        public T? Deserialize(in ReadOnlySequence<byte> buffer)
        {
            if (buffer.IsEmpty)
                return default;
            return PayloadSerializer.NewtonsoftJson.Deserialize<T>(buffer.IsSingleSegment ? buffer.First : buffer.ToArray());
        }
    }
}
