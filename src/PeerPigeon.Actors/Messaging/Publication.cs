using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// A message that the application has published. It occupies the <see cref="PublishWindow"/> until the first session sends it, so the fastest
/// subscriber that is not a monitor paces the publisher. The messaging actor owns it once it is sent there.
/// </summary>
internal sealed class Publication : MessagingProtocol.INetworkCall
{
    private readonly PublishWindow.Share? _share;
    private int _holders;
    private bool _isReleased;

    public Publication(TopicPayload payload, PublishWindow? window)
    {
        var hasRoom = true;
        Payload = payload;
        _share = window?.Reserve(payload, out hasRoom);
        Released = hasRoom ? null : new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public NetworkName Network { get; set; }

    public TopicPayload Payload { get; }

    /// <summary>The task that the publisher awaits; null if the window had room.</summary>
    public TaskCompletionSource<bool>? Released { get; }

    public bool IsReleased => _isReleased;

    public MonotonicTime PublishedAt { get; set; } = MonotonicTime.Start;

    /// <summary>The subscription groups that it was queued for, so that a replay does not queue it again.</summary>
    public ImmutableStack<string> Groups { get; set; } = [];

    /// <summary>Registers a queue that expects to send the message soon.</summary>
    public void Hold() => _holders++;

    /// <summary>Reverts <see cref="Hold"/>. The publisher does not wait for a message that no queue holds.</summary>
    public void Unhold()
    {
        _holders--;
        if (_holders == 0)
            Release();
    }

    public void Release()
    {
        if (_isReleased || Interlocked.Exchange(ref _isReleased, true))
            return;
        _share?.Release(Payload.Cost);
        Released?.TrySetResult(true);
    }

    public void Fail(MeshException error)
    {
        Released?.TrySetException(error);
        Release();
    }
}
