using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Simulation;

/// <summary>Ends a run at its first violation, because the model does not know what the devices hold after it.</summary>
[SuppressMessage("Design", "CA1032", Justification = "It always has a violation.")]
[SuppressMessage("Design", "CA1064", Justification = "It never leaves the scenario.")]
internal sealed class ViolationException(string checker, string detail) : Exception(detail)
{
    public Violation Violation { get; } = new(checker, detail);

    public static void ThrowUnless([DoesNotReturnIf(false)] bool holds, string checker, string detail)
    {
        if (!holds)
            throw new ViolationException(checker, detail);
    }
}
