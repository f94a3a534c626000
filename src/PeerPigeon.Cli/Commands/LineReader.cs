using System.Buffers;
using System.IO.Pipelines;
using System.Text;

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
/// <remarks>It skips a leading byte-order mark, which .NET's <see cref="Encoding.UTF8"/> writes into a child process's input.</remarks>
internal sealed class LineReader
{
    /// <summary>The default maximum line length, 1 MiB. It bounds the memory of one command.</summary>
    public const int MaxLineBytes = 1_048_576;

    private readonly PipeReader _input;
    private bool _skipping;
    private bool _isAtStart = true;

    public LineReader(Stream input, int maxLineBytes = MaxLineBytes)
    {
        _input = PipeReader.Create(input, new(bufferSize: 16 * 1024, leaveOpen: true));
        MaxBytes = maxLineBytes;
    }

    /// <summary>The maximum line length in bytes.</summary>
    public int MaxBytes { get; }

    public async Task<InputLine> ReadAsync(CancellationToken stop)
    {
        long searched = 0;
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
            SequencePosition? lineEnd = bytes.Slice(searched).PositionOf((byte)'\n');
            if (_skipping)
            {
                _skipping = lineEnd is null && !read.IsCompleted;
                _input.AdvanceTo(lineEnd is { } skipped ? bytes.GetPosition(1, skipped) : bytes.End);
                continue;
            }

            if (lineEnd is { } end)
                return Take(bytes.Slice(0, end), bytes.GetPosition(1, end));
            if (read.IsCompleted)
                return bytes.IsEmpty ? new(LineKind.End, []) : Take(bytes, bytes.End);

            // Allow for the terminator: a line of the maximum length may still end in \r\n.
            if (bytes.Length > MaxBytes + 1)
            {
                // Reported before its end, which may never come.
                _skipping = true;
                _isAtStart = false;
                _input.AdvanceTo(bytes.End);
                return new(LineKind.TooLong, []);
            }

            searched = bytes.Length;
            _input.AdvanceTo(bytes.Start, bytes.End);
        }
    }

    private InputLine Take(ReadOnlySequence<byte> line, SequencePosition next)
    {
        bool tooLong = line.Length > MaxBytes + 1;
        byte[] utf8 = tooLong ? [] : line.ToArray();
        _input.AdvanceTo(next);
        if (utf8 is [.., (byte)'\r'])
            utf8 = utf8[..^1];
        if (_isAtStart && utf8.AsSpan().StartsWith(Encoding.UTF8.Preamble))
            utf8 = utf8[Encoding.UTF8.Preamble.Length..];
        _isAtStart = false;
        return tooLong || utf8.Length > MaxBytes ? new(LineKind.TooLong, []) : new(LineKind.Line, utf8);
    }
}
