using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Benchmarks;

/// <summary>Measures encryption and decryption of a 300-byte message, for a private network and for a single recipient.</summary>
internal static class EncryptionBenchmark
{
    private const string Bound = "message\nfrom\nto\nid";
    private static readonly byte[] Bytes = "0123456789abcdef"u8.ToArray();

    public static async Task RunAsync(BenchmarkRun run)
    {
        RawJson message = RawJson.FromString(new string('x', 298));
        NetworkKey key = NetworkKey.Create();
        NetworkName network = key.NameOf(NetworkName.Parse("family"));
        using NetworkCipher writer = new(key, network, new SecureRandom(), TimeProvider.System);
        using NetworkCipher reader = new(key, network, new SecureRandom(), TimeProvider.System);
        RawJson broadcast = writer.Seal(message, Bound);
        await run.LoopAsync("private network: encrypt", Unit.Nanoseconds, () => writer.Seal(message, Bound));
        await run.LoopAsync("private network: open", Unit.Nanoseconds, () => Require(reader.TryOpen(broadcast, Bound, out _)));

        DateTimeOffset now = DateTimeOffset.UtcNow;
        using MessageCipher sender = new([]), receiver = new([]);
        string recipient = receiver.KeyAt(now).PublicKey;
        SealedContent direct = sender.Seal(recipient, Bound, message.Utf8.Span, Bytes, now)!;
        await run.LoopAsync("direct message: encrypt", Unit.Nanoseconds, () => sender.Seal(recipient, Bound, message.Utf8.Span, Bytes, now)!.Encode());
        await run.LoopAsync("direct message: open", Unit.Nanoseconds, () => Require(receiver.TryOpen(direct, Bound, Bytes, out _)));
        await run.LoopAsync("direct message: encrypt the first one for a peer", Unit.Microseconds, () =>
        {
            using MessageCipher first = new([]);
            first.Seal(recipient, Bound, message.Utf8.Span, Bytes, now);
        });
    }

    private static void Require(bool isOpened)
    {
        if (!isOpened)
            throw new BenchmarkFailedException("the message does not open");
    }
}
