using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Runs the peer of an unused state directory beside a replica, until no message waits in it or a starting replica wants it.</summary>
/// <remarks>That peer announces no handlers, so it attracts no requests or work. The replica's handlers get the messages that it has.</remarks>
internal sealed class DirectoryDrain
{
    // The last receipts leave meanwhile, and messages that other members have kept for the peer arrive.
    private const int IdlePolls = 20;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250), LeaveTimeout = TimeSpan.FromSeconds(2);

    private readonly SharedStatePath _folder;
    private readonly int _number;
    private readonly MeshHost _peer;
    private readonly MeshView _replica;
    private readonly Task _run;
    private volatile bool _isStopping;

    /// <param name="peer">Has locked the directory, which has a drain mark.</param>
    /// <param name="start">Starts that peer without connecting it.</param>
    public DirectoryDrain(SharedStatePath folder, int number, MeshHost peer, Func<Task> start, MeshView replica)
    {
        _folder = folder;
        _number = number;
        _peer = peer;
        _replica = replica;
        Queue.ChangeHost(host => host with { Replica = replica.Messaging });
        _run = RunAsync(start);
    }

    public bool HasEnded => _run.IsCompleted;

    /// <summary>Once it has ended: what to do about messages that are left. Null if it was interrupted, so that another drain can go on.</summary>
    public string? Remedy { get; private set; }

    public Diagnosis[] Problems => [.. Queue.Snapshot.Warnings.Select(warning =>
        warning.WithPrefix($"in the state directory '{_folder.PathOf(_number)}', which this replica drains until a further one starts: "))];

    private QueueView Queue => _peer.Mesh.View.Queue;

    private bool IsIdle => Queue.Snapshot.Usage?.Read() is { } usage && usage.Outgoing.Concat(usage.Incoming).All(queue => queue.Waiting == 0);

    public Task StopAsync()
    {
        _isStopping = true;
        return _run;
    }

    [SuppressMessage("Design", "CA1031", Justification = "The fault is reported, and must not fail the stop of the replica.")]
    private async Task RunAsync(Func<Task> start)
    {
        await Task.Yield();      // out of the folder lock
        try
        {
            try
            {
                await start();
                if (await WaitUntilIdleAsync())
                    Remedy = "they have failed, or belong to a former network name or key; start a further replica, which reports the cause";
            }
            finally
            {
                await CloseAsync();
            }
        }
        catch (Exception error)
        {
            Remedy = $"it cannot be drained: {error.Message}";
        }
    }

    /// <returns>False if it is interrupted. That includes a replica that connects or disconnects, which the next drain follows.</returns>
    private async Task<bool> WaitUntilIdleAsync()
    {
        bool isConnected = _replica.Status.IsActive;
        if (isConnected)
            await _peer.Mesh.ConnectAsync();
        for (var idle = 0; idle < IdlePolls; idle = IsIdle ? idle + 1 : 0)
        {
            if (_isStopping || _replica.Status.IsActive != isConnected || !_folder.HasDrainMark(_number))
                return false;
            await Task.Delay(Poll, TimeProvider.System);
        }

        return true;
    }

    private async Task CloseAsync()
    {
        using CancellationTokenSource limit = new(LeaveTimeout, TimeProvider.System);
        await _peer.CloseAsync(limit.Token);
        _folder.RemoveDrainMark(_number);
    }
}
