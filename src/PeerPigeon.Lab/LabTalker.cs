namespace PeerPigeon.Lab;

/// <summary>A peer that says a line every so often, whether or not the earlier ones were answered, until it is hushed or ends.</summary>
internal sealed class LabTalker
{
    private readonly CancellationTokenSource _hush;
    private readonly List<string> _lines = [];
    private readonly List<Task> _answers = [];
    private readonly Task _talking;

    /// <param name="peer">Who talks.</param>
    /// <param name="every">The pause between two lines.</param>
    /// <param name="say">Says one and waits for the answer.</param>
    /// <param name="step">The step's number, which makes lines unlike all others.</param>
    /// <param name="stop">Ends it without waiting for answers.</param>
    public LabTalker(LabProcess peer, TimeSpan every, Func<string, Task> say, int step, CancellationToken stop)
    {
        _hush = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _talking = TalkAsync(peer, every, say, step);
    }

    /// <summary>Ends it, and waits for the answers to what was said.</summary>
    /// <returns>The lines.</returns>
    /// <exception cref="LabFault">It had to say too much.</exception>
    public async Task<IReadOnlyList<string>> HushAsync()
    {
        await _hush.CancelAsync();
        await _talking;
        await Task.WhenAll(_answers);
        _hush.Dispose();
        return _lines;
    }

    private async Task TalkAsync(LabProcess peer, TimeSpan every, Func<string, Task> say, int step)
    {
        while (!_hush.IsCancellationRequested && !peer.HasEnded && !_answers.Exists(answer => answer.IsFaulted))
        {
            _lines.Add($"line {_lines.Count + 1} ({peer.Name}, step {step})");
            _answers.RemoveAll(answer => answer.IsCompletedSuccessfully);
            _answers.Add(say(_lines[^1]));
            await Task.Delay(every, _hush.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
