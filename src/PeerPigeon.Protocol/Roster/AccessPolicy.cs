using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Protocol;

/// <summary>The right that a rule grants. A rule's name in a policy is its member's name in lower case.</summary>
internal enum Permission
{
    Publish,
    Subscribe,
    Call,
    Serve,
    Read,
    Write,
    Use,
}

/// <summary>The subjects of <see cref="Permission.Use"/>.</summary>
internal static class PolicyFeatures
{
    public const string Broadcast = "broadcast", Direct = "direct", Files = "files", Records = "records", Remoting = "remoting";

    public static ImmutableArray<string> All { get; } = [Broadcast, Direct, Files, Records, Remoting];
}

/// <summary>One entry of a role in a policy.</summary>
internal sealed record AccessRule(string Role, Permission Permission, string Pattern)
{
    public const string NamePlaceholder = "{name}";

    /// <summary>Whether it allows a topic, bucket or feature. Writing a bucket includes reading it, because a writer keeps a replica.</summary>
    public bool Allows(Permission permission, string subject) => Permission switch
    {
        Permission.Read or Permission.Write => (permission == Permission || permission == Permission.Read)
            && (Pattern is [.. var prefix, '*'] ? subject.StartsWith(prefix, StringComparison.Ordinal) : subject == Pattern),
        _ => permission == Permission && Topics.Matches(Pattern, subject),
    };
}

/// <summary>The rules of a managed network, by role.</summary>
internal sealed class AccessPolicy
{
    public const int MaxBytes = 65_536;

    private const string Example = """{ "roles": { "shop": { "publish": ["sales.{name}"] } } }""";

    private AccessPolicy(string text, ImmutableArray<AccessRule> rules)
    {
        Text = text;
        Rules = rules;
    }

    public static AccessPolicy DenyAll { get; } = new("""{"roles":{}}""", []);

    /// <summary>As compact JSON.</summary>
    public string Text { get; }

    public ImmutableArray<AccessRule> Rules { get; }

    public static string NameOf(Permission permission) => permission switch
    {
        Permission.Publish => "publish",
        Permission.Subscribe => "subscribe",
        Permission.Call => "call",
        Permission.Serve => "serve",
        Permission.Read => "read",
        Permission.Write => "write",
        _ => "use",
    };

    public static Permission? PermissionOf(string? name) =>
        Enum.GetValues<Permission>().Where(one => NameOf(one) == name).Select(one => (Permission?)one).FirstOrDefault();

    /// <summary>Parses and validates an operator's policy.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out AccessPolicy? policy, [NotNullWhen(false)] out string? error)
    {
        List<string> errors = [];
        policy = Parse(text, errors);
        if (Encoding.UTF8.GetByteCount(policy.Text) is > MaxBytes and var bytes)
            errors.Add($"the policy has {bytes} bytes without white space, and the limit is {MaxBytes}; use wildcards and {{name}} instead of lists");
        (policy, error) = errors.Count == 0 ? (policy, null) : ((AccessPolicy?)null, errors[0]);
        return policy is not null;
    }

    /// <summary>Reads the policy of a statement; null for none. What this version cannot read allows nothing.</summary>
    public static AccessPolicy? OfStatement(string text) => text.Length == 0 ? null : Parse(text, errors: []);

    /// <summary>The rules of one member.</summary>
    /// <param name="name">Its name; null if that grants nothing.</param>
    public ImmutableArray<AccessRule> RulesOf(ImmutableArray<string> roles, string? name) =>
    [
        .. Rules.Where(rule => roles.Contains(rule.Role))
            .Where(rule => name is not null || !rule.Pattern.Contains(AccessRule.NamePlaceholder, StringComparison.Ordinal))
            .Select(rule => rule with { Pattern = rule.Pattern.Replace(AccessRule.NamePlaceholder, name, StringComparison.Ordinal) }),
    ];

    private static AccessPolicy Parse(string text, List<string> errors)
    {
        if (string.IsNullOrWhiteSpace(text) || ReadJson(text, errors) is not JObject json || json["roles"] is not JObject roles)
        {
            errors.Add($"a policy is a JSON object with the object \"roles\", such as {Example}");
            return DenyAll;
        }

        errors.AddRange(json.Properties().Where(field => field.Name is not ("roles" or "$schema"))
            .Select(field => $"the policy has the unknown field {Labels.Quote(field.Name)}; put rules below \"roles\", as in {Example}"));
        return new(json.ToString(Formatting.None), [.. roles.Properties().SelectMany(role => ReadRole(role, errors))]);
    }

    private static JToken? ReadJson(string text, List<string> errors)
    {
        try
        {
            using JsonTextReader reader =
                new(new StringReader(text.TrimStart('\uFEFF'))) { DateParseHandling = DateParseHandling.None, MaxDepth = 8 };
            JToken json = JToken.Load(reader, new() { DuplicatePropertyNameHandling = DuplicatePropertyNameHandling.Error });
            while (reader.Read())
            {
                // Throws for anything but comments.
            }

            return json;
        }
        catch (JsonException error)
        {
            errors.Add($"the policy is not valid JSON: {Labels.Escape(error.Message, 300)}");
            return null;
        }
    }

    private static IEnumerable<AccessRule> ReadRole(JProperty role, List<string> errors)
    {
        string where = $"role {Labels.Quote(role.Name)}";
        string? invalid = RosterNames.ValidateRole(role.Name)
            ?? (role.Value is not JObject ? $"{where} must be an object of rules, as in {Example}" : null)
            ?? (role is { Name: RosterNames.Admin, Value.HasValues: true } ? $"{where} may do everything, and takes no rules; remove them" : null);
        if (invalid is not null)
        {
            errors.Add(invalid);
            yield break;
        }

        foreach (JProperty rule in role.Value.Children<JProperty>())
        {
            if (PermissionOf(rule.Name) is not { } permission)
            {
                string known = string.Join(", ", Enum.GetValues<Permission>().Select(NameOf));
                errors.Add($"{where} has the unknown rule {Labels.Quote(rule.Name)}; use one of {known}");
            }
            else if (rule.Value is not JArray list || list.Any(item => item.Type != JTokenType.String))
            {
                errors.Add($"'{rule.Name}' of {where} must be a list of strings, as in {Example}");
            }
            else
            {
                foreach (string pattern in list.Select(item => (string)item!))
                {
                    if (Validate(permission, pattern) is { } error)
                        errors.Add($"'{rule.Name}' of {where}: {error}");
                    else
                        yield return new(Labels.NormalizeName(role.Name), permission, Labels.NormalizeName(pattern));
                }
            }
        }
    }

    private static string? Validate(Permission permission, string pattern)
    {
        string example = pattern.Replace(AccessRule.NamePlaceholder, "name", StringComparison.Ordinal);
        return permission switch
        {
            Permission.Use => PolicyFeatures.All.Contains(pattern) ? null : $"{Labels.Quote(pattern)} is not one of {string.Join(", ", PolicyFeatures.All)}",
            _ when example.AsSpan().ContainsAny('{', '}') => $"{Labels.Quote(pattern)} has an unknown placeholder; only {{name}} is replaced",
            Permission.Read or Permission.Write =>
                example.Length is 0 or > Labels.MaxNameLength || !Labels.IsPrintable(example, allowsSpaces: false)
                || example.AsSpan(..^1).Contains('*') || example.AsSpan().ContainsAny(",=:>")
                    ? $"{Labels.Quote(pattern)} is not a bucket name; use a name such as 'config', a prefix such as 'shop-*', or '*' for all"
                    : null,
            _ => Topics.ValidateInput(example, allowsWildcards: true),
        };
    }
}
