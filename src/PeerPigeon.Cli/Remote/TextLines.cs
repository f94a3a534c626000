using System.Runtime.CompilerServices;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.Cli.Remote;

/// <summary>Reads the lines of a text file or a pipe, each as soon as it is complete.</summary>
internal static class TextLines
{
    /// <summary>Yields each line that is not blank, with its number.</summary>
    /// <exception cref="MeshException">A line is too long, or is not text.</exception>
    public static async IAsyncEnumerable<(long Number, string Text)> ReadAsync(
        Stream input, int maxLength, [EnumeratorCancellation] CancellationToken stop)
    {
        await using LimitedStream limited = new(input);
        using StreamReader reader = TextFile.OpenReader(limited);
        for (long number = 1; ; number++)
        {
            // A character takes up to four bytes, and the reader has a buffer.
            limited.BytesLeft = (4L * maxLength) + (1 << 20);
            string? line = await reader.ReadLineAsync(stop).AsTask().WaitAsync(stop);
            if (line is null)
                yield break;
            if (line.Length > maxLength || limited.BytesLeft <= 0)
                throw new MeshException(MeshErrors.TooLarge, $"line {number} exceeds {maxLength} characters; split it");
            if (TextFile.IndexOfInvalid(line) >= 0)
                throw new MeshException(MeshErrors.BadContent, $"line {number} {TextFile.Invalid}");

            // Concatenated files have byte-order marks in the middle.
            line = line.TrimStart('\ufeff');
            if (!string.IsNullOrWhiteSpace(line))
                yield return (number, line);
        }
    }

    /// <summary>Ends early, because <see cref="StreamReader"/> would buffer a line of any length.</summary>
    private sealed class LimitedStream(Stream input) : Stream
    {
        public long BytesLeft { get; set; }

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count = BytesLeft > 0 ? await input.ReadAsync(buffer, cancellationToken) : 0;
            BytesLeft -= count;
            return count;
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Flush()
        {
        }
    }
}
