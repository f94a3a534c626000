using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace PeerPigeon.Transport;

/// <summary>Encrypts and decrypts the messages of a direct link, with one key per direction. Each direction allows one caller at a time.</summary>
/// <remarks>A sealed message is binary: 0 for text or 1 for binary, the encrypted bytes, and the tag over both.</remarks>
internal sealed class LinkCipher(TrafficKey sendKey, TrafficKey receiveKey) : IDisposable
{
    /// <summary>Bytes that sealing adds to a message.</summary>
    public const int Overhead = 1 + TrafficKey.TagBytes;

    private const byte Text = 0, Binary = 1;

    /// <summary>Seals the next message.</summary>
    /// <param name="into">As long as the message and <see cref="Overhead"/>.</param>
    public void Seal(LinkFrame frame, Span<byte> into)
    {
        into[0] = frame.IsBinary ? Binary : Text;
        sendKey.Encrypt(frame.Payload.Span, into[1..^TrafficKey.TagBytes], into[^TrafficKey.TagBytes..], into[..1]);
    }

    /// <summary>Opens the next message.</summary>
    /// <param name="payload">The plaintext, in a new array.</param>
    /// <param name="isBinary">Whether it was sent as binary.</param>
    /// <returns>False: it is not the next message that the other end sealed.</returns>
    public bool TryOpen(ReadOnlySpan<byte> message, [NotNullWhen(true)] out byte[]? payload, out bool isBinary)
    {
        payload = null;
        isBinary = false;
        if (message.Length < Overhead || message[0] > Binary)
            return false;
        byte[] opened = GC.AllocateUninitializedArray<byte>(message.Length - Overhead);
        try
        {
            receiveKey.Decrypt(message[1..^TrafficKey.TagBytes], message[^TrafficKey.TagBytes..], opened, message[..1]);
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }

        payload = opened;
        isBinary = message[0] == Binary;
        return true;
    }

    public void Dispose()
    {
        sendKey.Dispose();
        receiveKey.Dispose();
    }
}
