using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>The hub connection of a simulated legacy peer. It reconnects with exponential backoff.</summary>
/// <param name="isLinked">Whether the peer has an open link, in which case the backoff is longer.</param>
internal sealed class LegacySignaling(Participant peer, LegacyTimers timers, Func<bool> isLinked) : ISignalingReceiver
{
    private readonly TappedSignaling _hubs = new(peer.World, peer);
    private ISignalingConnection? _connection;
    private int _failures;

    /// <summary>A message for this peer, in its network.</summary>
    public event Action<SignalMessage>? Received;

    public bool IsOpen => _connection is not null;

    public void Connect()
    {
        int incarnation = peer.Incarnation;
        _hubs.ConnectAsync(peer.Hub.Address, peer.Id, CancellationToken.None).ContinueWith(
            opened =>
            {
                if (peer.Incarnation != incarnation || !peer.IsUp)
                    return;
                if (!opened.IsCompletedSuccessfully)
                {
                    _ = opened.Exception;
                    ConnectLater();
                    return;
                }

                _failures = 0;
                _connection = opened.Result;
                _connection.Start(this);
                Send(SignalKind.Announce, new JObject { ["peerId"] = peer.IdText, ["capabilities"] = new JArray("memory/1") });
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    public void Send(SignalKind kind, JObject data, PeerId? target = null) => Send(kind, RawJson.From(data), target);

    public void Send(SignalKind kind, RawJson data, PeerId? target = null) =>
        _connection?.TrySend(
            SignalCodec.Encode(SignalMessage.Create(kind, data, target: target, network: peer.Home, maxPeers: LegacyLinks.MaxPeers)));

    /// <summary>Says goodbye and closes the connection.</summary>
    public void Leave()
    {
        Send(SignalKind.Goodbye, new JObject { ["peerId"] = peer.IdText, ["timestamp"] = timers.Now.ToUnixTimeMilliseconds() });
        _connection?.Close("Client disconnect");
        _connection = null;
    }

    public void Clear()
    {
        _connection = null;
        _failures = 0;
    }

    void ISignalingReceiver.OnMessage(ReadOnlyMemory<byte> utf8, Action? release)
    {
        if (SignalCodec.TryDecode(utf8, ProtocolLimits.Default, out SignalMessage? message, out _)
            && message.Kind != SignalKind.Connected
            && (message.Network ?? NetworkName.Global) == peer.Home
            && message.From != peer.Id
            && (message.Target is null || message.Target == peer.Id))
        {
            Received?.Invoke(message);
        }

        release?.Invoke();
    }

    void ISignalingReceiver.OnClosed(int? code, string reason)
    {
        _connection = null;
        if (peer.IsUp)
            ConnectLater();
    }

    private void ConnectLater() => timers.After(Pause(++_failures), Connect);

    // After ten attempts it pauses for a long time, and then continues as if five had failed.
    private TimeSpan Pause(int failures)
    {
        bool linked = isLinked();
        if (failures > 10)
        {
            _failures = 5;
            return TimeSpan.FromSeconds(linked ? 600 : 60);
        }

        double doubled = Math.Pow(2, failures - 1);
        return TimeSpan.FromMilliseconds(linked ? Math.Min(3000 * doubled, 300_000) : Math.Min(1000 * doubled, 30_000));
    }
}
