using System.Threading.Channels;

namespace PeerPigeon.Cli.Remote;

/// <summary>Holds about one batch of lines, between one producer and one consumer. A channel alone can limit only their number.</summary>
internal sealed class LineBuffer
{
    // In UTF-8, a batch stays well below the size limit of a request. Only a lone line may be longer.
    private const int MaxBatchChars = 128 * 1024;

    private readonly Channel<ValueLine> _lines = Channel.CreateUnbounded<ValueLine>(new() { SingleReader = true, SingleWriter = true });
    private readonly Channel<bool> _taken = Channel.CreateBounded<bool>(capacity: 1);
    private long _chars;

    /// <summary>Adds all lines. It never fails; <see cref="WaitAsync"/> throws the source's error after the last line.</summary>
    public async Task FillAsync(IAsyncEnumerable<ValueLine> source, CancellationToken stop)
    {
        try
        {
            await foreach (ValueLine line in source.WithCancellation(stop))
            {
                Interlocked.Add(ref _chars, SizeOf(line));
                _lines.Writer.TryWrite(line);
                while (Interlocked.Read(ref _chars) >= MaxBatchChars)
                    await _taken.Reader.ReadAsync(stop);
            }

            _lines.Writer.Complete();
        }
        catch (Exception fault)
        {
            _lines.Writer.Complete(fault);
        }
    }

    /// <returns>False at the end of the lines.</returns>
    public ValueTask<bool> WaitAsync(CancellationToken stop) => _lines.Reader.WaitToReadAsync(stop);

    public List<ValueLine> TakeBatch()
    {
        List<ValueLine> batch = [];
        var chars = 0;
        while (_lines.Reader.TryPeek(out ValueLine next) && (batch.Count == 0 || chars + SizeOf(next) <= MaxBatchChars))
        {
            _lines.Reader.TryRead(out _);
            batch.Add(next);
            chars += SizeOf(next);
        }

        Interlocked.Add(ref _chars, -chars);
        _taken.Writer.TryWrite(true);
        return batch;
    }

    // The surcharge limits a batch of tiny values to 4,096.
    private static int SizeOf(ValueLine line) => line.Json.Length + 32;
}
