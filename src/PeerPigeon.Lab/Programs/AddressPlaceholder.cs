using System.Net;
using System.Text.RegularExpressions;

namespace PeerPigeon.Lab.Programs;

/// <summary>The placeholder <c>{address:NAME}</c>, which stands for the address of a machine, or of the machine of a peer or hub.</summary>
internal static partial class AddressPlaceholder
{
    private static readonly string[] CommandFields = ["command", "run", "ready"];

    /// <summary>Refuses an unknown name, which a program would otherwise get as text.</summary>
    public static void Check(LabFileSection root, string[] known)
    {
        foreach (LabFileSection fields in root.Objects("peers").Select(group => group.Fields).Concat(root.List("steps")))
        {
            Check(fields, CommandFields, known);
            if (fields.Section("env") is { } variables)
                Check(variables, variables.Names, known);
        }
    }

    public static string Expand(string text, Func<string, IPAddress> addressOf) =>
        Pattern().Replace(text, match => addressOf(match.Groups["name"].Value).ToString());

    private static void Check(LabFileSection fields, IEnumerable<string> names, string[] known)
    {
        foreach (string field in names)
        {
            IEnumerable<string> used = Pattern().Matches(fields.Format(field)).Select(match => match.Groups["name"].Value);
            if (used.Except(known).FirstOrDefault() is { } unknown)
                throw fields.UnknownValue(field, unknown, known);
        }
    }

    // After a dollar sign, the braces belong to the shell.
    [GeneratedRegex(@"(?<!\$)\{address:(?<name>[^{}]*)\}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex Pattern();
}
