using System.Buffers;
using System.IO.Pipelines;

namespace PeerPigeon.Cli.Commands;

/// <summary>The outcome of reading a line.</summary>
internal enum LineKind
{
    Line,
    TooLong,
    End,
}

/// <summary>A line of input without its terminator. The bytes are empty unless the kind is <see cref="LineKind.Line"/>.</summary>
internal readonly record struct InputLine(LineKind Kind, byte[] Utf8);

/// <summary>Reads lines of bounded length from a stream. A longer line is discarded, and reading continues with the next.</summary>
internal sealed class LineReader
{
    /// <summary>The default maximum line length, 1 MiB. It bounds the memory of one command.</summary>
    public const int MaxLineBytes = 1_048_576;

    private readonly PipeReader _input;
    private bool _skipping;

    public LineReader(Stream input, int maxLineBytes = MaxLineBytes)
    {
        _input = PipeReader.Create(input, new(bufferSize: 16 * 1024, leaveOpen: true));
        MaxBytes = maxLineBytes;
    }

    /// <summary>The maximum line length in bytes.</summary>
    public int MaxBytes { get; }

    public async Task<InputLine> ReadAsync(CancellationToken stop)
    {
        while (true)
        {
            ReadResult read;
            try
            {
                read = await _input.ReadAsync(stop);
            }
            catch (IOException)
            {
                return new(LineKind.End, []);
            }

            ReadOnlySequence<byte> bytes = read.Buffer;
            if (bytes.PositionOf((byte)'\n') is { } end)
                return Take(bytes.Slice(0, end), bytes.GetPosition(1, end));
            if (read.IsCompleted)
                return bytes.IsEmpty ? new(LineKind.End, []) : Take(bytes, bytes.End);

            // Allow for the terminator: a line of the maximum length may still end in \r\n.
            if (_skipping || bytes.Length > MaxBytes + 1)
            {
                _skipping = true;
                _input.AdvanceTo(bytes.End);
            }
            else
            {
                _input.AdvanceTo(bytes.Start, bytes.End);
            }
        }
    }

    private InputLine Take(ReadOnlySequence<byte> line, SequencePosition next)
    {
        bool tooLong = _skipping;
        _skipping = false;
        byte[] utf8 = tooLong || line.Length > MaxBytes + 1 ? [] : line.ToArray();
        tooLong |= line.Length > MaxBytes + 1;
        _input.AdvanceTo(next);
        if (utf8 is [.., (byte)'\r'])
            utf8 = utf8[..^1];
        return tooLong || utf8.Length > MaxBytes ? new(LineKind.TooLong, []) : new(LineKind.Line, utf8);
    }
}
