using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Sends this peer's profile to one member ahead of the messages that could overtake its announcement.</summary>
internal sealed class ProfileDelivery(NetworkContext network)
{
    private long _sent = -1;
    private (long Version, long? Segment)? _inFlight;

    /// <summary>The version that the member has acknowledged.</summary>
    public long Confirmed { get; private set; } = -1;

    /// <summary>The version that the application waits for.</summary>
    public long Wanted { get; set; } = -1;

    public bool IsWanted => Wanted > Confirmed;

    /// <param name="hasMessages">Whether other messages are about to follow.</param>
    public SessionMessage? Take(bool hasMessages)
    {
        if (network.Profile is not { } profile || profile.Version <= _sent)
            return null;

        bool hasEndpoints = profile.Subscriptions.Length + profile.Handlers.Length > 0;
        bool isNeeded = Wanted > _sent || (hasMessages && hasEndpoints);
        if (!isNeeded)
            return null;

        _sent = profile.Version;
        _inFlight = (_sent, null);
        return new SessionMessage.ProfileUpdate(profile);
    }

    /// <summary>The message that was taken last ends in this segment, or in the one before it.</summary>
    public void OnPreviousWritten(long segment)
    {
        if (_inFlight is (var version, null))
            _inFlight = (version, segment);
    }

    public void OnAcknowledged(long segment)
    {
        if (_inFlight is not var (version, end) || !(end <= segment))
            return;
        if (IsWanted)
            network.WakeAt(network.Now);
        Confirmed = version;
        _inFlight = null;
    }

    public void OnSessionLost()
    {
        _sent = Confirmed;
        _inFlight = null;
    }
}
