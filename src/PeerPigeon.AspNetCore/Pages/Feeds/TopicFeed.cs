using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore;

/// <summary>Passes the publications on a pattern to its pages, and tells them of each gap at once.</summary>
internal sealed class TopicFeed(IPeerPigeonMesh mesh, string pattern) : Feed
{
    private int _isGapPending;

    protected override bool HasState => false;

    public override void Start()
    {
        CatchUp = PageMessage.Gap(pattern);

        // The fastest ordinary subscriber paces a publisher. That would always be the gateway, and slower ones would then lose messages.
        ReceiveOptions options = new() { IsMonitor = true, Serializer = PayloadSerializer.Raw, OnMissed = ScheduleGap };
        IAsyncEnumerator<TopicMessage<ReadOnlyMemory<byte>>> messages =
            mesh.SubscribeAsync<ReadOnlyMemory<byte>>(pattern, options, Stop).GetAsyncEnumerator(Stop);
        Run(() => ForwardAsync(messages));
    }

    private async Task ForwardAsync(IAsyncEnumerator<TopicMessage<ReadOnlyMemory<byte>>> messages)
    {
        await using (messages)
        {
            while (await messages.MoveNextAsync())
                Forward(messages.Current);
        }
    }

    private void Forward(TopicMessage<ReadOnlyMemory<byte>> message)
    {
        if (message.Missed > 0)
            SendCatchUp();
        if (PageAccess.IsReserved(message.Topic))
            return;

        // The bytes are copied into SignalR's message, so anything but one JSON value could forge another message.
        if (PayloadReader.TryParse(message.Value) is { } value)
            Send(PageMessage.Published(pattern, message.Topic, value, message.User, message.FromName));
        else
            SendCatchUp();
    }

    // It is called on an actor, which must not write to thousands of pages.
    private void ScheduleGap()
    {
        if (Interlocked.Exchange(ref _isGapPending, 1) == 0)
            ThreadPool.QueueUserWorkItem(_ => SendGap());
    }

    private void SendGap()
    {
        Volatile.Write(ref _isGapPending, 0);
        SendCatchUp();
    }
}
