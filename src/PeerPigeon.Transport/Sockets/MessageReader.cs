using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net.WebSockets;

namespace PeerPigeon.Transport;

/// <summary>The result of reading one WebSocket message.</summary>
internal enum MessageKind
{
    Text,
    Binary,
    Close,
    TooLarge,
}

/// <summary>Reads whole messages of bounded size; the buffer grows with what really arrives, never by what a header claims.</summary>
internal sealed class MessageReader(WebSocket socket, int maxBytes)
{
    private const int SmallBuffer = 4 * 1024;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(SmallBuffer);
    private int _length;

    public async ValueTask<MessageKind> ReadAsync(CancellationToken stop = default)
    {
        _length = 0;
        while (true)
        {
            if (_length == _buffer.Length)
                Resize(_length * 2);
            ValueWebSocketReceiveResult result = await socket.ReceiveAsync(_buffer.AsMemory(_length), stop);
            if (result.MessageType == WebSocketMessageType.Close)
                return MessageKind.Close;
            _length += result.Count;
            if (_length > maxBytes)
                return MessageKind.TooLarge;
            if (result.EndOfMessage)
                return result.MessageType == WebSocketMessageType.Binary ? MessageKind.Binary : MessageKind.Text;
        }
    }

    /// <summary>Returns a copy of the last message read, in a new array of exactly its size.</summary>
    public byte[] Take()
    {
        byte[] message = GC.AllocateUninitializedArray<byte>(_length);
        _buffer.AsSpan(0, _length).CopyTo(message);
        Clear();
        return message;
    }

    /// <summary>Decrypts the last message read.</summary>
    /// <inheritdoc cref="LinkCipher.TryOpen" />
    public bool TryTake(LinkCipher seal, [NotNullWhen(true)] out byte[]? payload, out bool isBinary)
    {
        bool isOpen = seal.TryOpen(_buffer.AsSpan(0, _length), out payload, out isBinary);
        Clear();
        return isOpen;
    }

    /// <summary>Returns the buffer to the pool. No read may be in progress, and none may follow.</summary>
    public void Return()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    private void Clear()
    {
        _length = 0;
        if (_buffer.Length > 4 * SmallBuffer)
            Resize(SmallBuffer);
    }

    private void Resize(int size)
    {
        byte[] next = ArrayPool<byte>.Shared.Rent(size);
        _buffer.AsSpan(0, _length).CopyTo(next);
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = next;
    }
}
