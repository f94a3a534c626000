namespace PeerPigeon.Hub.Tests;

/// <summary>A client that sends whenever its socket is read.</summary>
internal sealed class Flooder(VirtualClient client)
{
    private static readonly byte[] Ping = """{"type":"ping"}"""u8.ToArray();

    private Task _mayGoOn = Task.CompletedTask;

    public VirtualClient Client => client;

    public int Sent { get; private set; }

    /// <summary>Sends until the hub stops reading. The sent messages are not handled yet.</summary>
    public void Pump()
    {
        while (_mayGoOn.IsCompleted && client.Closed is null)
        {
            _mayGoOn = client.Session.OnMessageAsync(Ping, isBinary: false).AsTask();
            Sent++;
        }
    }
}
