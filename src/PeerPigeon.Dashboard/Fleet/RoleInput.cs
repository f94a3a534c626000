using Newtonsoft.Json.Linq;

namespace PeerPigeon.Dashboard.Fleet;

/// <summary>Reads and explains the roles that an admin types.</summary>
internal static class RoleInput
{
    public const string Admin = "admin";

    public const string AdminWarning = "An admin can invite and remove members, change the policy, and read everything.";

    public static string[] Split(string roles) => roles.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);

    public static string Join(IReadOnlyList<string> roles) => roles.Count == 0 ? "no roles" : string.Join(", ", roles);

    /// <summary>A sentence about the roles that the policy does not have, which may be misspelt; empty if there are none.</summary>
    public static string Hint(IEnumerable<string> roles, string? policy)
    {
        JToken? known = policy is null ? null : JObject.Parse(policy)["roles"];
        string[] unknown = [.. roles.Where(role => role != Admin && known?[role] is null)];
        return unknown.Length == 0 ? ""
            : policy is null ? $" There is no policy that knows {Join(unknown)}, so every member may do everything except administer."
            : $" The policy does not know {Join(unknown)}, so that grants nothing.";
    }
}
