namespace PeerPigeon.Cli.Doctor;

/// <summary>The severity of a finding.</summary>
internal enum Severity
{
    Ok,
    Warning,
    Error,
}

/// <summary>The result of one <c>pigeon doctor</c> check.</summary>
/// <param name="Check">The name of the check: openssl, udp, ipv6, http, clock, node, hub, ice, nat, relay, reach, state, disk, files.</param>
/// <param name="Message">What was checked, the value found and the limit.</param>
/// <param name="Remedy">The suggested fix, or null if none is needed.</param>
internal sealed record Finding(string Check, Severity Severity, string Message, string? Remedy = null)
{
    public static Finding Ok(string check, string message) => new(check, Severity.Ok, message);

    public static Finding Warning(string check, string message, string remedy) => new(check, Severity.Warning, message, remedy);

    public static Finding Error(string check, string message, string remedy) => new(check, Severity.Error, message, remedy);
}
