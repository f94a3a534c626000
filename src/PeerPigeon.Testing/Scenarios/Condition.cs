namespace PeerPigeon.TestKit;

/// <summary>A named condition of a <see cref="ScenarioRun"/>.</summary>
internal sealed class Condition
{
    private readonly Func<bool> _holds;
    private readonly Func<string>? _details;

    public Condition(string name, Func<bool> holds, Func<string>? details)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(holds);
        Name = name;
        _holds = holds;
        _details = details;
    }

    public string Name { get; }

    /// <summary>Whether any check has found it true.</summary>
    public bool HasHeld { get; private set; }

    /// <summary>What the latest check threw, if anything.</summary>
    public Exception? Error { get; private set; }

    public bool Check()
    {
        try
        {
            Error = null;
            bool holds = _holds();
            HasHeld |= holds;
            return holds;
        }
        catch (Exception error)
        {
            Error = error;
            return false;
        }
    }

    /// <summary>Explains why the latest check failed; empty if nothing is known.</summary>
    public string Explain()
    {
        try
        {
            return Error is null ? _details?.Invoke() ?? "" : $"{Error.GetType().Name}: {Error.Message}";
        }
        catch (Exception error)
        {
            return $"its details threw {error.GetType().Name}: {error.Message}";
        }
    }
}
