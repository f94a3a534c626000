using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Adds the details that ASP.NET Core's OpenAPI generator cannot infer: document info, request bodies and parameters.</summary>
internal static class ApiDescriptions
{
    private const string TokenScheme = "peerToken", AnyJsonSchema = "JsonNode";

    /// <summary>Generates the document <c>v1</c>.</summary>
    public static IServiceCollection AddNodeApiDescription(this IServiceCollection services) => services
        .ConfigureHttpJsonOptions(static json => json.SerializerOptions.NumberHandling = System.Text.Json.Serialization.JsonNumberHandling.Strict)
        .AddOpenApi("v1", static options =>
        {
            options.CreateSchemaReferenceId = static type =>
                type.Type == typeof(AnyJson) ? AnyJsonSchema : OpenApiOptions.CreateDefaultSchemaReferenceId(type);
            options.AddDocumentTransformer(static (document, _, _) => DescribeAsync(document));
        });

    /// <summary>Completes the operation of a route.</summary>
    public static void Describe(IEndpointConventionBuilder endpoint, ApiRoute route) =>
        endpoint.AddOpenApiOperationTransformer(async (operation, context, stop) =>
    {
        // Not endpoint metadata, because routing would then refuse curl's default content type.
        if (route.Body is { } body)
            operation.RequestBody = BodyOf(route, await context.GetOrCreateSchemaAsync(body, null, stop));
        operation.OperationId = route.Method.ToLowerInvariant() + string.Concat(
            route.Path.Split('/', '{', '}', '*')
                .Where(part => part.Length > 0 && part != "api")
                .Select(part => char.ToUpperInvariant(part[0]) + part[1..]));
        operation.Parameters = [.. (operation.Parameters ?? []).UnionBy(ParametersOf(route), parameter => (parameter.Name, parameter.In))];
        if (operation.Responses?.GetValueOrDefault("200") is OpenApiResponse success)
            DescribeSuccess(success, route);
    });

    private static Task DescribeAsync(OpenApiDocument document)
    {
        document.Info = new()
        {
            Title = "PeerPigeon node API",
            Version = Assembly.GetExecutingAssembly().GetName().Version!.ToString(3),
            Description = "Controls one peer of a mesh. Errors are problem documents (RFC 9457) with a fixed `code`. "
                + $"A body holds at most {NodeApiEndpoints.MaxBodyBytes} bytes, or for a document or a restored counter {DocumentEntry.MaxDocumentBytes}. "
                + "An unknown field or query parameter gives 400. "
                + "If the peer has a token, send `Authorization: Bearer TOKEN`; otherwise only local callers are served. Cross-site requests are refused.",
        };
        document.AddComponent<IOpenApiSecurityScheme>(TokenScheme, new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "bearer" });
        // The empty requirement makes the token optional.
        document.Security ??= [new(), new() { [new(TokenScheme, document)] = [] }];
        return Task.CompletedTask;
    }

    private static OpenApiRequestBody BodyOf(ApiRoute route, OpenApiSchema schema)
    {
        // The generator drops the description of a field that takes any JSON.
        if (route.Body!.GetProperty("Content")?.GetCustomAttribute<DescriptionAttribute>() is { } content)
            schema.Properties?["content"] = new OpenApiSchema { Description = content.Description };

        // A field with a documented default is nullable only so that its handler can tell whether it was given.
        foreach (PropertyInfo field in route.Body.GetProperties().Where(field => field.IsDefined(typeof(DefaultValueAttribute))))
            ((OpenApiSchema)schema.Properties![JsonNamingPolicy.CamelCase.ConvertName(field.Name)]).Type &= ~JsonSchemaType.Null;
        return new()
        {
            Required = !route.IsBodyOptional,
            Content = new Dictionary<string, IOpenApiMediaType> { ["application/json"] = new OpenApiMediaType { Schema = schema } },
        };
    }

    private static IEnumerable<IOpenApiParameter> ParametersOf(ApiRoute route)
    {
        if (route.Path.StartsWith(RoomPath.Pattern, StringComparison.Ordinal))
            yield return Parameter("room", ParameterLocation.Path, "The name of the room, percent-encoded.", new() { Type = JsonSchemaType.String });
        if (route.Path.Split('{', '}') is [.., ['*', '*', .. var key], _])
        {
            yield return Parameter(
                key, ParameterLocation.Path, $"The {key}, percent-encoded: 1 to {DhtKey.MaxNameLength} characters, no control characters.",
                new() { Type = JsonSchemaType.String, MinLength = 1, MaxLength = DhtKey.MaxNameLength });
        }

        if (route.Path.EndsWith("{owner}", StringComparison.Ordinal))
            yield return Parameter("owner", ParameterLocation.Path, "The name or id of the owner.", new() { Type = JsonSchemaType.String });
        if (route.Path.Contains("{member}", StringComparison.Ordinal))
            yield return Parameter("member", ParameterLocation.Path, "The name or id of the member.", new() { Type = JsonSchemaType.String });
        if (route.Path.EndsWith("{messageId}", StringComparison.Ordinal))
            yield return Parameter("messageId", ParameterLocation.Path, "The id of the message.", new() { Type = JsonSchemaType.String });
        foreach ((string name, string type, string meaning) in route.Query)
            yield return Parameter(name, ParameterLocation.Query, meaning, new() { Type = Enum.Parse<JsonSchemaType>(type, ignoreCase: true) });
        foreach ((string name, string meaning) in route.Headers)
            yield return Parameter(name, ParameterLocation.Header, meaning, new() { Type = JsonSchemaType.String });

        OpenApiParameter Parameter(string name, ParameterLocation location, string description, OpenApiSchema schema) => new()
        {
            Name = name,
            In = location,
            Required = location == ParameterLocation.Path || name == route.RequiredQuery,
            Description = description,
            Schema = schema,
        };
    }

    private static void DescribeSuccess(OpenApiResponse response, ApiRoute route)
    {
        // The generator keeps one response per status, and omits a media type that has no schema.
        if (route.Responses[0].Media == ServerSentEvents.MediaType || route.Query.Any(parameter => parameter.Name == "watch"))
            (response.Content ??= new Dictionary<string, IOpenApiMediaType>())[ServerSentEvents.MediaType] = new OpenApiMediaType();
        if (route.Responses[0].Media == NodeApiEndpoints.BackupMediaType)
            (response.Content ??= new Dictionary<string, IOpenApiMediaType>())[NodeApiEndpoints.BackupMediaType] = new OpenApiMediaType();
        if (route.Responses[0].Shape == typeof(DocumentBody))
        {
            (response.Headers ??= new Dictionary<string, IOpenApiHeader>())["ETag"] =
                new OpenApiHeader { Description = "The document's version, in quotes.", Schema = new OpenApiSchema { Type = JsonSchemaType.String } };
        }
    }
}
