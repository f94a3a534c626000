namespace PeerPigeon.Actors.Common;

/// <summary>Formats the validation errors of records and documents for the application.</summary>
internal static class ArgumentExceptionExtensions
{
    /// <summary>Returns the message without the name of the internal parameter, which means nothing to the application.</summary>
    public static string MessageWithoutParamName(this ArgumentException error) =>
        error.Message.Replace($" (Parameter '{error.ParamName}')", "", StringComparison.Ordinal);
}
