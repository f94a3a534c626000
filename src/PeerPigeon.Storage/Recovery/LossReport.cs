using System.Collections.Immutable;
using System.Globalization;
using System.Text;

namespace PeerPigeon.Storage;

/// <summary>The damage that may have cost a database some data. It is kept in <c>NAME.losses</c> until an operator clears it.</summary>
internal sealed class LossReport
{
    public const string Extension = ".losses";

    private const int MaxLosses = 32, MaxFileBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly string _path;
    private readonly Action<string> _warn;
    private ImmutableArray<string> _losses;
    private bool _isUnsaved;

    /// <param name="database">The path of the database.</param>
    /// <param name="warn">Receives each new loss.</param>
    public LossReport(string database, Action<string> warn)
    {
        _path = database + Extension;
        _warn = warn;
        _losses = File.Exists(_path) ? Load() : [];
    }

    /// <summary>Each begins with the time at which it was found. The oldest is first.</summary>
    public ImmutableArray<string> Losses => _losses;

    /// <summary>Reports a loss, unless it is listed already.</summary>
    /// <param name="loss">What is damaged, and what may be lost.</param>
    /// <param name="mustPersist">Whether to throw if it cannot be saved, because the caller is about to remove the evidence.</param>
    public void Add(string loss, bool mustPersist = false)
    {
        loss = loss.ReplaceLineEndings(" ");
        lock (_gate)
        {
            if (_losses.Any(known => known.EndsWith(loss, StringComparison.Ordinal)) && !_isUnsaved)
                return;
            string line = string.Create(CultureInfo.InvariantCulture, $"{TimeProvider.System.GetUtcNow():u}: {loss}");
            ImmutableArray<string> all = [.. _losses.Where(known => !known.EndsWith(loss, StringComparison.Ordinal)).TakeLast(MaxLosses - 1), line];
            _isUnsaved = !TrySave(all, mustPersist);
            _losses = all;
        }

        _warn(loss);
    }

    /// <summary>Saves what a full disk has refused earlier.</summary>
    public void Flush()
    {
        lock (_gate)
            _isUnsaved = _isUnsaved && !TrySave(_losses, mustPersist: false);
    }

    /// <returns>The losses that were listed.</returns>
    /// <exception cref="IOException">The file cannot be deleted.</exception>
    public ImmutableArray<string> Clear()
    {
        lock (_gate)
        {
            File.Delete(_path);
            ImmutableArray<string> cleared = _losses;
            _losses = [];
            _isUnsaved = false;
            return cleared;
        }
    }

    private bool TrySave(ImmutableArray<string> losses, bool mustPersist)
    {
        try
        {
            PrivateFiles.WriteAtomically(_path, Encoding.UTF8.GetBytes(string.Concat(losses.Select(line => $"{line}\n"))), replace: true);
            return true;
        }
        catch (Exception error) when (!mustPersist && error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // The file exists only after a loss, so it counts even if it is damaged itself.
    private ImmutableArray<string> Load()
    {
        try
        {
            if (new FileInfo(_path).Length <= MaxFileBytes && File.ReadAllLines(_path) is [_, ..] lines)
                return [.. lines.TakeLast(MaxLosses)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Reported below.
        }

        return [$"'{_path}' records that data may be lost, but cannot be read"];
    }
}
