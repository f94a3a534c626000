using Org.BouncyCastle.Tls;

namespace PeerPigeon.WebRtc;

/// <summary>Runs BouncyCastle's blocking handshake as a coroutine, so that the record layer can drive it with datagrams and deadlines.</summary>
/// <remarks>
/// The caller and the handshake's thread never run at the same time: <see cref="Resume"/> returns when the handshake waits for its next
/// record or has ended. The two semaphores therefore guard all state. The thread ends with the handshake.
/// </remarks>
internal sealed class HandshakeThread : DatagramTransport, IDisposable
{
    /// <summary>Above the largest handshake record of a peer that respects a path's MTU. BouncyCastle allocates this for each read.</summary>
    private const int ReceiveLimit = 4_096;

    private readonly SemaphoreSlim _resumed = new(0);
    private readonly SemaphoreSlim _suspended = new(0);
    private readonly List<byte[]> _flight = [];
    private readonly Thread _thread;
    private byte[]? _incoming;
    private bool _isCancelled;

    /// <param name="handshake">Runs on the new thread from the first <see cref="Resume"/>, and returns the key block.</param>
    public HandshakeThread(Func<DatagramTransport, byte[]> handshake)
    {
        _thread = new(() => Run(handshake)) { IsBackground = true, Name = "dtls-handshake" };
        _thread.UnsafeStart();
    }

    /// <summary>Set when the handshake has succeeded.</summary>
    public byte[]? KeyBlock { get; private set; }

    /// <summary>Set when the handshake has failed.</summary>
    public Exception? Error { get; private set; }

    /// <summary>How long the handshake waits before it retransmits, in milliseconds.</summary>
    public int WaitMillis { get; private set; }

    /// <summary>The sequence number after the last encrypted record that the handshake sent.</summary>
    public long NextSequence { get; private set; }

    /// <summary>Lets the handshake take one step.</summary>
    /// <param name="record">A record of the other side, or null at the start and after a timeout.</param>
    /// <returns>The datagrams that it sent during the step.</returns>
    public byte[][] Resume(byte[]? record)
    {
        _incoming = record;
        _flight.Clear();
        _resumed.Release();
        _suspended.Wait();
        return [.. _flight];
    }

    /// <summary>Cancels the handshake if it still runs, and waits for its thread to end.</summary>
    public void Dispose()
    {
        _isCancelled = true;
        _resumed.Release();
        _thread.Join();
        _resumed.Dispose();
        _suspended.Dispose();
    }

    public int GetReceiveLimit() => ReceiveLimit;

    public int GetSendLimit() => DtlsRecordLayer.Mtu;

    public int Receive(byte[] buf, int off, int len, int waitMillis) => Receive(buf.AsSpan(off, len), waitMillis);

    public void Send(byte[] buf, int off, int len) => Send(buf.AsSpan(off, len));

    public void Close()
    {
        // The record layer owns the path, and learns of a failure from the exception that follows.
    }

    public int Receive(Span<byte> buffer, int waitMillis)
    {
        WaitMillis = waitMillis;
        _suspended.Release();
        WaitForTurn();
        return _incoming is { } record && record.AsSpan().TryCopyTo(buffer) ? record.Length : -1;
    }

    /// <summary>Takes one record. The records of a flight share datagrams, so that fewer can be lost or reordered.</summary>
    public void Send(ReadOnlySpan<byte> buffer)
    {
        if (DtlsRecords.EpochOf(buffer) != 0)
            NextSequence = Math.Max(NextSequence, DtlsRecords.SequenceOf(buffer) + 1);
        if (_flight is [.., var last] && last.Length + buffer.Length <= DtlsRecordLayer.Mtu)
            _flight[^1] = [.. last, .. buffer];
        else
            _flight.Add(buffer.ToArray());
    }

    private void Run(Func<DatagramTransport, byte[]> handshake)
    {
        try
        {
            WaitForTurn();
            KeyBlock = handshake(this);
        }
        catch (Exception error)
        {
            // An exception that left this thread would end the process.
            Error = error;
        }

        _suspended.Release();
    }

    private void WaitForTurn()
    {
        if (!_isCancelled)
            _resumed.Wait();
        if (_isCancelled)
            throw new IOException("the handshake was cancelled");
    }
}
