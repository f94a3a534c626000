using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// Makes one command wait for a slot before it handles a large document, in a process with little memory. The size of the heap alone would admit
/// many at once, because each makes its copies later. Dispose it when the reply has been written.
/// </summary>
/// <param name="heap">Has the slots; null if memory is ample.</param>
internal sealed class LargeDocumentLease(HeapGuard? heap) : IDisposable
{
    private const int LargeBytes = 128 << 10;

    private static readonly TimeSpan SlotTimeout = TimeSpan.FromSeconds(60), ClientTimeout = TimeSpan.FromSeconds(3);

    private bool _isHeld;

    /// <summary>Takes a slot if a value of this size needs one.</summary>
    /// <returns>False if none became free in time.</returns>
    public async ValueTask<bool> TryAcquireAsync(long bytes, CancellationToken stop)
    {
        if (heap is null || _isHeld || bytes < LargeBytes)
            return true;
        _isHeld = await heap.DocumentSlots.WaitAsync(SlotTimeout, stop);
        return _isHeld;
    }

    /// <summary>Like <see cref="TryAcquireAsync"/>. An unknown size counts as large.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.Busy"/>: no slot became free in time.</exception>
    public async ValueTask AcquireAsync(long? bytes, CancellationToken stop)
    {
        if (!await TryAcquireAsync(bytes ?? LargeBytes, stop))
        {
            throw new MeshException(
                MeshErrors.Busy,
                $"other large documents have taken the memory for {SlotTimeout.TotalSeconds} s; try again, or give the process more memory");
        }
    }

    /// <summary>Reads a document. A large one is loaded only once the slot is held.</summary>
    public async Task<Document?> ReadAsync(IMeshStorage storage, string name, DocumentOptions options, CancellationToken stop)
    {
        try
        {
            if (heap is not null && storage is StorageCalls own)
                return await own.ReadDocumentAsync(name, options, AdmitSmall, stop);
        }
        catch (MeshException large) when (large.Code == MeshErrors.TooLarge)
        {
            await AcquireAsync(LargeBytes, stop);
        }

        return await storage.GetAsync(name, options, stop);
    }

    /// <summary>Waits for a transfer from or to a client, and releases the slot if the client is slow. The transfer continues.</summary>
    /// <remarks>The caller must hold only one copy of the document meanwhile. The heap's size includes it when other commands are admitted.</remarks>
    public async Task WaitForClientAsync(Task transfer, TimeProvider time)
    {
        if (_isHeld)
        {
            await transfer.WaitAsync(ClientTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!transfer.IsCompleted)
                Dispose();
        }

        await transfer;
    }

    public void Dispose()
    {
        if (_isHeld)
            heap!.DocumentSlots.Release();
        _isHeld = false;
    }

    private void AdmitSmall(long bytes)
    {
        if (bytes >= LargeBytes)
            throw new MeshException(MeshErrors.TooLarge, $"a document of {bytes} bytes needs a slot; read it again with one");
        heap!.Require(bytes);
    }
}
