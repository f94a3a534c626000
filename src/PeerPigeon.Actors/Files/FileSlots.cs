using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Files;

/// <summary>Queues the files for each receiver, so that no more than <c>stream.outgoing</c> are sent at once. It is thread-safe.</summary>
/// <param name="limit">The number of simultaneous files for one receiver.</param>
internal sealed class FileSlots(int limit)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<PeerIdentity, List<Slot>> _byReceiver = [];

    /// <summary>Joins the queue. Dispose the result when the file has been sent, or no longer waits.</summary>
    /// <param name="mayWait">False to take a slot at once, which the link may then refuse.</param>
    public Slot Enter(PeerId receiver, bool mayWait)
    {
        Slot slot = new(this, receiver);
        lock (_gate)
        {
            if (!_byReceiver.TryGetValue(receiver, out List<Slot>? slots))
            {
                slots = [];
                _byReceiver[receiver] = slots;
            }

            slots.Insert(mayWait ? slots.Count : 0, slot);
            if (!mayWait || slots.Count <= Math.Max(limit, 1))
                slot.Grant();
        }

        return slot;
    }

    private void Leave(Slot slot, PeerId receiver)
    {
        lock (_gate)
        {
            if (!_byReceiver.TryGetValue(receiver, out List<Slot>? slots) || !slots.Remove(slot))
                return;
            slots.ElementAtOrDefault(Math.Max(limit, 1) - 1)?.Grant();
            if (slots.Count == 0)
                _byReceiver.Remove(receiver);
        }
    }

    /// <summary>The place of one file in the queue.</summary>
    internal sealed class Slot(FileSlots slots, PeerId receiver) : IDisposable
    {
        private readonly TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsGranted => _granted.Task.IsCompleted;

        /// <summary>Completes when the file may be sent.</summary>
        public async Task WaitAsync(CancellationToken stop)
        {
            await using CancellationTokenRegistration registration = stop.UnsafeRegister(_ => _granted.TrySetCanceled(stop), null);
            await _granted.Task;
        }

        public void Grant() => _granted.TrySetResult();

        public void Dispose() => slots.Leave(this, receiver);
    }
}
