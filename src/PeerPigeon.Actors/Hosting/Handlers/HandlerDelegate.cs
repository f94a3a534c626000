using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Calls a delegate of <c>AddMeshHandler</c>: supplies its parameters, and awaits its result. It generates no code.</summary>
internal sealed class HandlerDelegate
{
    private readonly Delegate _handler;
    private readonly MethodInvoker _invoker;
    private readonly Parameter[] _parameters;
    private readonly Func<object?, ValueTask<object?>> _await;

    /// <param name="pattern">The topic, for errors.</param>
    /// <param name="handler">The application's delegate.</param>
    /// <param name="room">The room that it belongs to; null for a declared mesh.</param>
    /// <exception cref="ArgumentException">The signature is not supported.</exception>
    public HandlerDelegate(string pattern, Delegate handler, MeshHandle? room = null)
    {
        MethodInfo invoke = handler.GetType().GetMethod(nameof(Action.Invoke))!;
        ParameterInfo[] formal = invoke.GetParameters();
        ParameterInfo[] declared = handler.Method.GetParameters();

        // Beside a single message, a list of messages is a service.
        TakesBatch = !Array.Exists(formal, one => Is(one.ParameterType, typeof(TopicMessage<>)));

        // The method has the names and attributes. If it is an extension method, its first parameter is already bound.
        ParameterInfo[] parameters = declared.Length >= formal.Length ? declared[^formal.Length..] : formal;
        _parameters = Array.ConvertAll(parameters, one => new Parameter(one, room) { IsMessage = ValueTypeOf(one.ParameterType) is not null });
        if (FindFault(handler, invoke.ReturnType) is { } fault)
            throw new ArgumentException($"the handler of '{pattern}' {fault}", nameof(handler));
        Room = room;
        _handler = handler;
        _invoker = MethodInvoker.Create(invoke);
        bool isIterator = handler.Method.IsDefined(typeof(IteratorStateMachineAttribute)) && Is(invoke.ReturnType, typeof(IEnumerable<>));
        _await = isIterator ? ResultAwaiterOf(invoke.ReturnType.GenericTypeArguments[0]).EnumerateAsync : AwaiterOf(invoke.ReturnType);
        ValueType = ValueTypeOf(_parameters.Single(one => one.IsMessage).Type)!;
    }

    /// <summary>The type argument of its <see cref="TopicMessage{T}"/>.</summary>
    public Type ValueType { get; }

    /// <summary>The room that it belongs to; null for a declared mesh.</summary>
    public MeshHandle? Room { get; }

    /// <summary>Whether it takes a list of messages.</summary>
    public bool TakesBatch { get; }

    /// <summary>The parameters that dependency injection must supply.</summary>
    public IEnumerable<Parameter> RequiredServices => _parameters.Where(one => one is { IsService: true, IsOptional: false });

    /// <returns>The reply, or null if the delegate returns none.</returns>
    public ValueTask<object?> InvokeAsync(object message, IServiceProvider services, CancellationToken cancel)
    {
        var arguments = new object?[_parameters.Length];
        for (var i = 0; i < arguments.Length; i++)
            arguments[i] = _parameters[i].IsMessage ? message : _parameters[i].IsToken ? cancel : _parameters[i].Resolve(services);
        return _await(_invoker.Invoke(_handler, arguments.AsSpan()));
    }

    private static Func<object?, ValueTask<object?>> AwaiterOf(Type returned) =>
        returned == typeof(Task) ? static task => NoReplyAsync(new ValueTask((Task)task!))
        : returned == typeof(ValueTask) ? static task => NoReplyAsync((ValueTask)task!)
        : ResultOf(returned) is { } reply ? ResultAwaiterOf(reply).AwaitAsync
        : static result => new(result);

    private static IResultAwaiter ResultAwaiterOf(Type result) =>
        (IResultAwaiter)Activator.CreateInstance(typeof(ResultAwaiter<>).MakeGenericType(result))!;

    private static async ValueTask<object?> NoReplyAsync(ValueTask task)
    {
        await task;
        return null;
    }

    private static Type? ResultOf(Type task) => Is(task, typeof(Task<>)) || Is(task, typeof(ValueTask<>)) ? task.GenericTypeArguments[0] : null;

    private static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    /// <returns>Null unless a parameter of this type gets the message or the batch.</returns>
    private Type? ValueTypeOf(Type parameter)
    {
        Type message = TakesBatch && Is(parameter, typeof(IReadOnlyList<>)) ? parameter.GenericTypeArguments[0] : parameter;
        return Is(message, typeof(TopicMessage<>)) ? message.GenericTypeArguments[0] : null;
    }

    private string? FindFault(Delegate handler, Type returned)
    {
        int count = _parameters.Count(one => one.IsMessage);
        if (count != 1)
        {
            return $"has {count} parameters of type TopicMessage<T>; declare exactly one, as in (TopicMessage<Sale> sale, Ledger ledger) => …, "
                + "or one IReadOnlyList<TopicMessage<T>> for batches";
        }

        if (Array.Find(_parameters, one => one.Type.IsByRef || one.Type.IsByRefLike || one.Type.IsPointer) is { } reference)
            return $"takes '{reference.Name}' by reference; pass it by value";
        if (!handler.HasSingleTarget)
            return "combines several delegates, and only the last would be awaited; call them from one delegate";

        // In these cases, the message would be acknowledged and its scope disposed before the work has ended.
        if (returned == typeof(void) && handler.Method.IsDefined(typeof(AsyncStateMachineAttribute)))
            return "is 'async void', so it cannot be awaited; return a Task";
        Type? reply = returned == typeof(Task) || returned == typeof(ValueTask) ? null : ResultOf(returned) ?? returned;
        return reply is null ? null : UnfinishedWork.Describe(reply);
    }

    /// <summary>A parameter of the delegate: the message, the token, the room or a service.</summary>
    internal sealed class Parameter(ParameterInfo info, MeshHandle? room)
    {
        public string? Name => info.Name;

        public Type Type { get; } = info.ParameterType;

        public bool IsMessage { get; init; }

        public bool IsToken { get; } = info.ParameterType == typeof(CancellationToken);

        public bool IsOptional { get; } = info.HasDefaultValue;

        public object? Key { get; } = info.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key;

        public bool IsService => !IsMessage && !IsToken && !IsRoom;

        // A room without a host has no container that could supply it.
        private bool IsRoom => room is not null && Key is null && IsMeshType;

        private bool IsMeshType => Type == typeof(MeshHandle) || Type == typeof(IPeerPigeonMesh);

        public object? Resolve(IServiceProvider services) => (Key, IsOptional) switch
        {
            _ when IsRoom => Type == typeof(MeshHandle) ? room : room!.Mesh,
            (null, false) => services.GetRequiredService(Type),
            (null, true) => services.GetService(Type) ?? info.DefaultValue,
            (_, false) => services.GetRequiredKeyedService(Type, Key),
            (_, true) => services.GetKeyedService(Type, Key) ?? info.DefaultValue,
        };
    }

    private interface IResultAwaiter
    {
        ValueTask<object?> AwaitAsync(object? task);

        /// <summary>Runs the body of an iterator, which a message without a reply would otherwise skip.</summary>
        ValueTask<object?> EnumerateAsync(object? items);
    }

    private sealed class ResultAwaiter<T> : IResultAwaiter
    {
        public async ValueTask<object?> AwaitAsync(object? task) => task is ValueTask<T> value ? await value : await (Task<T>)task!;

        public ValueTask<object?> EnumerateAsync(object? items) => new(((IEnumerable<T>)items!).ToList());
    }
}
