using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Tests;

/// <summary>A socket that accepts every frame and sends nothing.</summary>
internal sealed class NoSocket : IHubSocket
{
    public static readonly NoSocket Instance = new();

    public string? RemoteAddress => null;

    public long PendingBytes => 0;

    public SendOutcome TrySend(ReadOnlyMemory<byte> utf8) => SendOutcome.Sent;

    public void Ping()
    {
    }

    public void Close(int code, string reason)
    {
    }
}
